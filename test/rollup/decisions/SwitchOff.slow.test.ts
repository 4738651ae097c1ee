// @module-tag realtime
/** No successor undoes a switch-off by accident. Each printed remedy is followed to its end, on the real contracts. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, expect } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { decide } from "../../../src/rollup/decisions/Decide.ts"
import { openConfig, withTeamAccount } from "../../../src/rollup/decisions/RollupFiles.ts"
import { postRollup } from "../../../src/rollup/posting/PostRollup.ts"
import { lastLine, lignumHere } from "../../cli/lignum.ts"
import { deployed, withSource } from "./deployed.ts"
import { createSafe, execute } from "./safe.ts"

const undoes = "same keys as stand-in, so its installation undoes the switch-off"

const alarmsOf = async ({ joined }) => {
  const { alarms } = lastLine(await lignumHere(["watch", ...joined, "--once", "--json"]))
  return Object.fromEntries(alarms.map((alarm) => [alarm.code, alarm]))
}

/** The arguments of the `lignum propose` command in an advice, without its file. */
const proposalIn = (advice, verb) =>
  new RegExp(`\`lignum propose (${verb}[^\`]*?)( --out \\S+)?\``).exec(advice)[1].split(" ")

/** Runs `post` during `meanwhile`, which gets a function that waits for words in its log. */
const posting = ({ at }, options, meanwhile) => {
  const said = []
  const hears = (words) => expect.poll(() => said.join(), { timeout: 30_000 }).toContain(words).then(() => said.join())
  return Effect.runPromise(
    postRollup(at("rollup.json"), { host: "127.0.0.1", port: 0 }, options).pipe(
      Effect.andThen(Effect.promise(() => meanwhile(hears))),
      Effect.scoped,
      Effect.provide([NodeServices.layer, Logger.layer([Logger.make(({ message }) => said.push(String(message)))])]),
      Effect.provideService(L1PollInterval, "100 millis")
    )
  )
}

const governedSource = async (its) => ({ ...withSource, governor: await createSafe(its) })

deployed(
  "ST-11: a governor switches off after a naming, and neither its own post nor a stranger undoes that",
  governedSource,
  async (its) => {
    const file = its.at("proposal.json")
    const govern = async (...decision) => {
      const shown = await its.ok(its.proposing(...decision))
      await execute(its, file)
      return { shown, said: await its.ok(["decide", file, ...its.config]) }
    }
    await its.register(1)
    await govern("upgrade")
    const { contract } = its.json("proposal.json").proposal.decision
    assert.strictEqual((await alarmsOf(its)).SuccessorPending.severity, "warning")

    await posting(its, { install: contract, switchOn: [`stand-in@${its.vault.address}`] }, async (hears) => {
      await hears("will install the successor")
      const { said, shown } = await govern("switch-off", "stand-in")
      for (const text of [
        shown,
        said,
        await hears("will not install"),
        await its.refused(its.proposing("switch-off", "stand-in"))
      ]) {
        assert.match(text, new RegExp(`${undoes}.*--in-successor`))
      }
      await its.passDays(7)
      await hears("cannot install the successor")
    })
    const { SuccessorPending, VerifiersOff } = await alarmsOf(its)
    assert.deepStrictEqual([SuccessorPending.severity, SuccessorPending.message.includes(undoes)], ["blocking", true])
    assert.include(VerifiersOff.cure, `Do not install the named successor ${contract}`)

    const second = await govern(...proposalIn(SuccessorPending.cure, "switch-off"))
    assert.match(second.shown + second.said, /SWITCH-OFF IN THE SUCCESSOR[^]*of the named successor is switched off/)
    const after = await alarmsOf(its)
    assert.deepStrictEqual(
      [after.SuccessorPending.severity, after.VerifiersOff.cure.includes("must install")],
      ["warning", true]
    )
    await posting(its, { install: contract }, (hears) => hears("has no verifier that is on"))
    const installing = ["decide", "--install", contract, "--yes", contract, ...its.config]
    assert.include(await its.refused(installing), "not installed, because it has no verifier that is on")
    await its.send({ ...its.registry, functionName: "installSuccessor" })
    assert.deepStrictEqual([(await its.active()).address, await its.settle(1)], [contract, false])
  }
)

deployed(
  "ST-11: validators name the same keys after a switch-off, and only their word switches those on again",
  withSource,
  async (its) => {
    const { at, json, pass } = its
    await its.register(1)
    assert.include(
      await its.refused(its.proposing("switch-off", "stand-in", "--in-successor")),
      "no successor is named"
    )
    await pass("switch-off", "stand-in")
    const first = await pass("upgrade")
    for (const text of [first.shown, first.said]) assert.include(text, undoes)
    await pass(...proposalIn((await alarmsOf(its)).SuccessorPending.cure, "upgrade"))
    assert.notProperty(await alarmsOf(its), "SuccessorPending")

    await pass("upgrade")
    assert.include((await pass("switch-off", "stand-in", "--in-successor")).said, "has no verifier that is on")
    assert.include(
      await its.refused(its.proposing("switch-off", "stand-in", "--in-successor")),
      "no verifier on with the keys"
    )

    const { deciding, said } = await pass("upgrade")
    const { contract } = json("proposal.json").decision
    await its.passDays(7)
    const declining = Effect.flatMap(Effect.flatMap(openConfig(at("rollup.json")), withTeamAccount), (team) => {
      return Effect.flip(decide(team, [deciding[1]]))
    })
    const { message } = await Effect.runPromise(Effect.provide(declining, [NodeServices.layer, Logger.layer([])]))
    assert.deepStrictEqual([message.includes("no one answered"), await its.settle(1)], [true, false])
    for (const consent of [[], ["--yes", json("join.json").stateUpdate]]) {
      assert.include(await its.refused([...deciding, ...consent]), `add --yes ${contract}`)
    }

    const switchOn = [/--switch-on (\S+)/.exec(said)[1]]
    await posting(its, { install: contract, switchOn }, (hears) => hears(`${contract} is installed`))
    assert.isTrue(await its.settle(1))
    assert.doesNotHaveAnyKeys(await alarmsOf(its), ["SuccessorPending", "VerifiersOff"])

    await its.ok(deciding)
    await pass("switch-off", "stand-in")
    its.edit({ proofSystems: its.program(2) })
    assert.notInclude((await pass("upgrade")).said, "switch-off")
    const { SuccessorPending, VerifiersOff } = await alarmsOf(its)
    assert.deepStrictEqual(
      [SuccessorPending.severity, VerifiersOff.cure.startsWith("Settlement goes on once")],
      ["warning", true]
    )
  }
)
