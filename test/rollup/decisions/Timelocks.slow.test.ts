// @module-tag realtime
/** An upgrade survives whatever else the team decides during its timelock. */
import { assert } from "@effect/vitest"
import { existsSync, renameSync, rmSync, writeFileSync } from "node:fs"
import { timeOf } from "../../../src/domain/SpanText.ts"
import { lastLine, lignumHere } from "../../cli/lignum.ts"
import { entries } from "../deciding.ts"
import { deployed, parametersSeenWith, team, withSource } from "./deployed.ts"
import { createSafe, execute } from "./safe.ts"

const activeIn = async (its) => (await its.active()).address.toLowerCase()
const keptIn = (said, name) => new RegExp(`${name} is kept as (\\S+)`).exec(said)[1]

deployed(
  "ST-10: a governor's files outlast later proposals",
  async (its) => ({ ...withSource, governor: await createSafe(its) }),
  async (its) => {
    const { at, config, json, ok, proposing } = its
    const deciding = ["decide", at("proposal.json"), ...config]
    const first = await activeIn(its)
    await ok(proposing("upgrade"))
    const { contract } = json("proposal.json").proposal.decision
    its.edit({ validators: [entries[1]] })
    await execute(its, keptIn(await ok(proposing("hand-over")), "proposal.json"))
    await its.passDays(6)
    assert.include(await its.refused(deciding), `--install ${contract}`)
    await execute(its, at("proposal.json"))
    await its.passDays(1)
    assert.include(await ok(deciding), "is due, but not installed")
    assert.strictEqual(await activeIn(its), first, "the first run only confirms the hand-over")
    await ok(deciding)
    assert.deepStrictEqual([await activeIn(its), existsSync(at("join.next.json"))], [contract.toLowerCase(), false])

    await ok(proposing("upgrade"))
    const next = json("join.next.json")
    await ok(["decide", "--install", contract, ...config])
    assert.deepStrictEqual(json("join.next.json"), next)
    its.edit({ validators: [entries[1]], proofSystems: its.program(2) })
    const copy = keptIn(await ok(proposing("upgrade")), "join.next.json")
    assert.deepStrictEqual(json(copy.slice(copy.indexOf("replaced"))), next)

    await execute(its, at("proposal.json"))
    await its.passDays(7)
    its.edit({ validators: [entries[1]] })
    assert.include(await ok(["decide", "--install", contract, ...config]), "is due, but not installed")
    rmSync(at("replaced"), { recursive: true })
    writeFileSync(at("replaced"), "")
    assert.include(await its.refused(proposing("switch-off", "stand-in")), "cannot keep the earlier")
  }
)

deployed(
  "ST-10: overwritten approvals still install an upgrade after a switch-off, and a wind-down",
  withSource,
  async (its) => {
    const { json, ok, pass } = its
    await pass("switch-off", "stand-in")
    const { deciding } = await pass("upgrade")
    const { contract } = json("proposal.json").decision
    its.edit({ validators: [entries[1]] })
    await ok(its.proposing("hand-over"))
    renameSync((await its.approve(0)).file, deciding[1])
    await ok(deciding)
    await its.passDays(7)
    assert.include(await its.insisting(deciding), `the successor ${contract} is active`)

    its.edit({ validators: [entries[0]] })
    for (const decision of [["wind-down", "--to", team], ["hand-over"]]) {
      await ok(its.proposing(...decision))
      renameSync((await its.approve(1)).file, deciding[1])
      await ok(deciding)
    }
    await its.passDays(7)
    await its.send({ ...its.registry, functionName: "installSuccessor" })
    assert.include(await ok(deciding), "the vault has paid out")
  }
)

deployed(
  "ST-10: after a later switch-off, only the printed command installs, and it needs no file",
  withSource,
  async (its) => {
    const { at, config, json, ok, refused } = its
    const first = await activeIn(its)
    const old = json("join.json")
    its.edit({ parameters: { idleFallback: "3 hours" } })
    const { deciding } = await its.pass("upgrade")
    await ok(its.proposing("switch-off", "stand-in"))
    renameSync((await its.approve(0)).file, deciding[1])
    await ok(deciding)
    await its.passDays(7)
    assert.include(await ok(deciding), "is due, but not installed")
    assert.strictEqual(await activeIn(its), first)

    for (const lost of [
      deciding[1],
      ...["proposal.json", "replaced", "timelocks.json", "join.next.json"].map((name) => at(name))
    ]) {
      rmSync(lost, { recursive: true })
    }
    const { alarms } = lastLine(await lignumHere(["watch", ...its.joined, "--once", "--json"]))
    const { cure, message } = alarms.find(({ code }) => code === "SuccessorPending")
    const [, dueAt] = await its.read(its.registry, "successor")
    const expiry = `expires at ${timeOf(Number(dueAt) + 7 * 86_400)}`
    const [, command] = /`lignum (decide [^`]+)` now/.exec(cure)
    assert.include(message, expiry)
    assert.match((await ok(its.checking().slice(0, -2))).replace(/\s+/g, " "), new RegExp(`${expiry}.*${command}`))
    assert.include(await refused(["decide", ...config]), "--install")
    assert.include(await refused(["decide", "--install", team, ...config]), "L1 names the successor")
    await its.insisting([...command.split(" "), ...config])
    const upgraded = json("join.json")
    assert.notDeepEqual(upgraded.rollup.parameters, old.rollup.parameters)
    // A node audits each update by the contract that paid it, whichever file it has.
    assert.deepStrictEqual(await parametersSeenWith(its.url, upgraded, 0), old.rollup.parameters)
    assert.deepStrictEqual(await parametersSeenWith(its.url, old, 1), upgraded.rollup.parameters)
  }
)
