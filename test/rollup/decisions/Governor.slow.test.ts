// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, expect } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { readdirSync, rmSync, writeFileSync } from "node:fs"
import { createPublicClient, custom, getAddress, zeroAddress } from "viem"
import { readAccountKind } from "../../../src/chains/l1/contracts/Governance.ts"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { certifyDigest } from "../../../src/domain/QuorumCertificate.ts"
import { postRollup } from "../../../src/rollup/posting/PostRollup.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { entries, pairs, word } from "../deciding.ts"
import { deployed, freshNode, prover, team, withSource } from "./deployed.ts"
import { createSafe, execute } from "./safe.ts"

const governed = (name, fields, test) =>
  deployed(name, async (its) => ({ ...fields, governor: await createSafe(its) }), async (its) => {
    const file = its.at("proposal.json")
    const reviewing = ["review", file, ...its.joined]
    const deciding = ["decide", file, ...its.config]
    /** Two owners sign the hash that `review` shows. Returns what they have read. */
    const govern = async (...decision) => {
      await its.ok(its.proposing(...decision))
      const shown = await its.ok(reviewing)
      assert.include(shown, `safeTxHash ${await execute(its, file)}`)
      await its.ok(deciding)
      return shown
    }
    const install = (run = its.ok) => its.passDays(7).then(() => run(deciding))
    const isOpen = async (number) => (await its.read(await its.active(), "boundary", word(number)))[0]
    await test({ ...its, deciding, file, govern, install, isOpen, reviewing, safe: its.json("rollup.json").governor })
  })

governed("CP-5: two of three owners bring back a rollup whose validators' keys are all lost", {
  ...withSource,
  validators: entries.slice(0, 4)
}, async (its) => {
  const { at, deciding, file, json, ok, refused, reviewing, safe } = its
  for (const lost of [0, 1, 2, 3]) rmSync(at(`${lost}.key`))
  its.edit({ validators: [entries[4]] })
  assert.include(await ok(its.proposing("hand-over")), "Transaction Builder")
  await expect(execute(its, file, 1)).rejects.toThrow("GS020")
  assert.include(await refused(deciding), `once ${safe} has executed`)

  const written = json("proposal.json")
  const [call] = written.transactions
  const forgeries = [
    [call, call],
    [{ ...call, to: safe }],
    [{ ...call, value: "1" }],
    [{ ...call, data: `${call.data}00` }]
  ]
  for (
    const change of [...forgeries.map((transactions) => ({ transactions })), { chainId: "1" }, { proposal: undefined }]
  ) {
    writeFileSync(file, JSON.stringify({ ...written, ...change }))
    assert.include(await refused(reviewing), "Do not sign it")
  }
  // No owner signs the URLs, so join.json must not take them from this file.
  writeFileSync(file, JSON.stringify(written).replace(":9004", ":6666"))
  assert.match(await ok([...reviewing, "--nonce", "7"]), /HAND-OVER[^]*needs 2 of 3 owners[^]*nonce 7/)
  await execute(its, file)
  await ok(deciding)
  assert.deepStrictEqual(json("join.json").validators.map(({ url }) => url), [entries[4].url])
  await its.register(1, 4)
  assert.isTrue(await its.settle(1))
})

governed(
  "CP-5, ST-10: the Safe switches off, upgrades and winds down, and settled blocks stay open",
  {},
  async (its) => {
    const { govern, install, isOpen } = its
    for (const number of [1, 3]) await its.register(number)
    assert.deepStrictEqual([await its.settle(1), await its.settle(2, undefined, 3)], [true, true])
    assert.include(await govern("switch-off", "stand-in"), "SWITCH-OFF")
    assert.isFalse(await its.settle(3))

    its.edit({ proofSystems: its.program(2) })
    assert.match(await govern("upgrade"), /UPGRADE[^]*Bridges can still open/)
    await install()
    assert.deepStrictEqual(await freshNode(its.url, its.json("join.json")), { tip: 2, proves: true })

    const credit = await its.read(its.vault, "creditOf", prover)
    assert.match(await govern("wind-down", "--to", its.safe), /WIND-DOWN[^]*bridges can open is block 1\./)
    await install(its.insisting)
    assert.isAbove(Number(await its.chain.getBalance({ address: its.safe })), 0)
    assert.deepStrictEqual(
      [await isOpen(1), await isOpen(2), await its.read(its.vault, "creditOf", prover)],
      [true, false, credit]
    )
  }
)

governed(
  "CP-5: stolen keys name no successor, and the Safe replaces the verifiers that they switch off",
  {},
  async (its) => {
    const { govern, json, read, registry } = its
    const asThief = async (functionName, digestName, ...what) => {
      const args = [...what, 2n ** 40n]
      const { signature, signers } = certifyDigest(
        await read(registry, digestName, ...args),
        new Map([[0, pairs[0].secretKey]]),
        "Decision"
      )
      return its.send({ ...registry, functionName, args: [...args, signers, signature] })
    }
    await govern("upgrade")
    const spoiled = json("proposal.json").proposal.decision.contract
    assert.include(await its.refused([...its.approving(0), "--yes"]), `only the governor ${its.safe} decides this`)
    await expect(asThief("nameSuccessor", "successorDigest", spoiled)).rejects.toThrow("CP5_OnlyGovernor")
    await asThief("switchOff", "switchOffDigest", spoiled, 1)
    assert.include((await its.pass("switch-off", "stand-in")).said, "is switched off")
    await its.register(1)

    its.edit({ validators: [entries[1]] })
    await govern("hand-over")
    assert.include(await govern("upgrade", "--withdraw"), `WITHDRAWAL: the named successor ${spoiled}`)
    assert.notInclude(await govern("upgrade"), spoiled)
    await its.install(its.insisting)
    assert.isFalse(await its.isOpen(1))
    assert.isTrue(await its.settle(1))
  }
)

const passTurn = ({ chain }) => chain.increaseTime({ seconds: 1_801 }).then(() => chain.mine({ blocks: 1 }))

governed("CP-7: the Safe reverts early, and each command says what stands in the way", withSource, async (its) => {
  const { deciding, govern, ok, proposing, refused } = its
  assert.include(await refused(proposing("revert")), "nothing to revert")
  for (const number of [1, 2, 3]) await its.register(number)
  await its.settle(1)
  assert.include(await refused(proposing("revert", "--from-batch", "1")), "Restart the ledger")
  assert.include(await refused(proposing("revert", "--from-batch", "4")), "no checkpoint on L1 covers batch 4")
  assert.include(await ok(proposing("revert")), "provers may still be at work")
  assert.include(await ok(proposing("revert", "--from-batch", "3")), "can still settle up to batch 2")
  assert.include(await refused([...its.approving(0), "--yes"]), "only a governor reverts early")

  await its.chain.increaseTime({ seconds: 5 })
  assert.match(await govern("revert"), /EARLY REVERT: 30 min after this call[^]*after batch 1\./)
  assert.include(await refused(proposing("revert")), "announced already")
  await its.settle(2)
  assert.include(await refused(deciding), "from 1 to 2, which cancels the revert")
  const cancelled = its.json("proposal.json")

  await its.chain.increaseTime({ seconds: 5 })
  assert.notInclude(await ok(proposing("revert", "--from-batch", "3")), "WARN")
  await execute(its, its.file)
  assert.include(await ok(deciding), "the revert is announced")
  assert.include((await lignumHere(["watch", ...its.joined, "--once"])).stdout, "the governor has announced a revert")
  await passTurn(its)
  for (let run = 0; run < 2; run++) assert.include(await ok(deciding), "L1 has reverted the checkpoints after batch 2")
  assert.deepStrictEqual([await its.read(its.registry, "generation"), await its.isOpen(2)], [1, true])
  writeFileSync(its.file, JSON.stringify(cancelled))
  assert.include(await ok(deciding), "L1 has made a revert, and has settled up to batch 2")
})

governed(
  "CP-7, ST-10: post carries out an early revert, and installs only the successor that it is told",
  withSource,
  async (its) => {
    const { govern, json, read, registry } = its
    const said = []
    const logger = Logger.make(({ message }) => said.push(String(message)))
    const posting = (install, meanwhile) => {
      const running = postRollup(its.at("rollup.json"), { host: "127.0.0.1", port: 0 }, { install })
      return Effect.runPromise(
        Effect.andThen(running, Effect.promise(meanwhile)).pipe(
          Effect.scoped,
          Effect.provide([NodeServices.layer, Logger.layer([logger])]),
          Effect.provideService(L1PollInterval, "100 millis")
        )
      )
    }
    const soon = (functionName) => expect.poll(() => read(registry, functionName), { timeout: 30_000 })
    its.edit({ proofSystems: its.program(2) })
    await govern("upgrade")
    const { contract } = json("proposal.json").proposal.decision
    assert.include(await its.ok(its.deciding), `--install ${contract}`)
    await its.passDays(7)
    await its.register(1)
    await its.chain.increaseTime({ seconds: 5 })
    await govern("revert")
    await passTurn(its)

    await posting(team, () => soon("generation").toBe(1))
    assert.strictEqual((await read(registry, "successor"))[0], getAddress(contract))
    assert.match(said.join(), new RegExp(`L1 does not name ${team}`, "i"))
    await posting(
      contract,
      () => expect.poll(() => said.join(), { timeout: 30_000 }).toContain(`${contract} is installed`)
    )
    assert.strictEqual(await read(registry, "stateUpdate"), getAddress(contract))
  }
)

governed("CP-5: the role moves to another Safe, and each command shows who governs", {}, async (its) => {
  const { checking, deploying, edit, govern, ok, proposing, refused, safe } = its
  const next = await createSafe(its)
  assert.match(await ok([...deploying, "--dry-run"]), new RegExp(`${safe}, a Safe that needs 2 of 3 owners`))
  assert.include(await refused(proposing("governor", "--accept")), "no offer")
  assert.include(
    await govern("governor", "--to", team),
    `WARNING: on this L1, ${team} is an address at which nothing is deployed`
  )
  assert.include(await govern("governor", "--withdraw"), `${team} can no longer accept`)
  await govern("governor", "--to", next)
  const watched = await ok(["watch", ...its.joined, "--once"])
  assert.match(watched, new RegExp(`governed by +a governor[^]*${safe}[^]*next governor[^]*${next}`))
  await govern("governor", "--accept")

  assert.include(await ok(checking().slice(0, -2)), `the governor: ${next}, a Safe`)
  assert.include(await govern("switch-off", "stand-in"), `${next}, a Safe`)
  assert.include(await refused(checking()), `the governor is ${next} instead of ${safe}`)
  assert.match(await refused(proposing("upgrade")), new RegExp(`no upgrade changes the governor.*${next}`))
  edit({ governor: `eth:${next}` })
  assert.include(await refused(deploying), "without a chain's name")
  edit({ governor: undefined })
  assert.include(await refused(deploying), "instead of none. Deployed contracts cannot be changed")
  edit({ governor: zeroAddress })
  assert.include(await refused(deploying), "other than zero")
  for (const name of readdirSync(its.at("."))) {
    if (/^(addresses|join|proposal|l1-view)/.test(name)) rmSync(its.at(name))
  }
  edit({ governor: team })
  assert.match(await ok([...deploying, "--dry-run"]), /WARN .*nothing is deployed.*Check the address/)
})

deployed("CP-5: no upgrade adds a governor, and a failing provider does not hide a Safe", {}, async (its) => {
  await its.register(1)
  assert.include(await its.refused(its.proposing("revert")), "only a governor can revert early")
  const safe = await createSafe(its)
  its.edit({ governor: safe })
  assert.include(await its.refused(its.proposing("upgrade")), "deployed without one")

  const request = (asked) => asked.method === "eth_call" ? Promise.reject(new Error("busy")) : its.chain.request(asked)
  const failing = createPublicClient({ transport: custom({ request }, { retryCount: 0 }) })
  await expect(readAccountKind(failing, safe)).rejects.toThrow("busy")
  assert.deepStrictEqual(await readAccountKind(its.chain, its.vault.address), { is: "contract" })
})
