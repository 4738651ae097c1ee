// @module-tag realtime
/** The refund against the receipts of real updates (RW-11). `refunded.ts` names the stand-ins. */
import { assert } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { readFileSync } from "node:fs"
import { toHex } from "viem"
import { send } from "../../../bench/L1World.ts"
import { readJoinFile } from "../../../src/chains/JoinFile.ts"
import { withL1Client } from "../../../src/chains/l1/L1Client.ts"
import { confirm } from "../../../src/chains/link/Confirm.ts"
import { stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { refundChecks } from "../../../src/prover/checks/LivenessCheck.ts"
import { deploy } from "../../../src/rollup/creation/Deploy.ts"
import { readDeployable } from "../../../src/rollup/deploy/Deployable.ts"
import { RpcRefusal, startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"
import { releasedContracts } from "../../chains/l1/releasedContracts.ts"
import { blsEntry, commandsIn } from "../deciding.ts"
import { account, genesis, live, liveWithBls, writeAddresses } from "../deploying.ts"
import { accounts, assertCovered, startSettling, usual, writeBlindKeys } from "../refunded.ts"

const market = { highestBaseFee: "100 gwei" }

live(
  "the refund covers an update before and after a successor with another verifier",
  (its) =>
    Effect.promise(async () => {
      const { checking, deploying, json, ok, pass, passDays, program, proposing } = commandsIn(its)
      const fields = { ...usual, parameters: { successionDelay: "10 minutes" } }
      its.configure({ ...fields, proofSystems: program(1), market: { ...market, verifierGas: { update: 100 } } })
      assert.include(await ok([...deploying, "--log-level", "debug"]), "with stand-in, measured on L1")
      assert.match(await ok(checking()), /^✓ the refund$/m, "with `verifierGas`, the check needs no receipt")
      const settle = await startSettling(its.url, json("join.json"), genesis)
      // The first update pays for new storage.
      await settle(4, 4, false)
      assertCovered(await settle(8, 4, false))

      its.configure({ ...fields, proofSystems: await writeBlindKeys(its.at("keys")), market })
      await ok(proposing("upgrade"))
      const { contract } = json("proposal.json").decision
      // The figures must stay, although an hour ends during the next blocks.
      await its.chain.setNextBlockTimestamp({
        timestamp: ((await its.chain.getBlock()).timestamp / 3_600n + 2n) * 3_600n - 85n
      })
      await its.chain.mine({ blocks: 1 })
      const { deciding, shown } = await pass("upgrade")
      assert.strictEqual(json("proposal.json").decision.contract, contract)
      assert.match(shown, /refund for proof system 1 changes\n.*from .*\n.*to .* for every 8 headers/)
      await passDays(1 / 144)
      const next = json("join.next.json")
      for (const command of [deciding, deploying]) await ok(command)
      assert.deepStrictEqual(json("join.json"), next)
      for (const interval of [4, 1, 6, 320]) assertCovered(await settle(8, interval))
      assert.match(await ok(checking()), /^✓ the refund$/m)
    })
)

live(
  "stated gas counts, `doctor` finds it too low, and an upgrade changes it and the lead",
  (its) =>
    Effect.gen(function*() {
      const { checking, deploying, ok, pass, passDays, program, refused } = commandsIn(its)
      const state = (block, more = {}) => {
        const section = { ...market, ...more, gas: { update: 150_000, block } }
        its.configure({ ...usual, parameters: {}, proofSystems: program(1), market: section })
      }
      const doctor = Effect.flatMap(readJoinFile(its.at("join.json")), (join) => {
        return refundChecks({ ...join, l1: its }, join)[0].caution
      })
      state(1_000)
      const joinFile = yield* its.deploy
      const settle = yield* Effect.promise(() => startSettling(its.url, joinFile, genesis))
      for (const _ of [1, 2, 3]) {
        assert.include((yield* Effect.flip(doctor)).reason, "only after 3 recent updates")
        yield* Effect.promise(() => settle(8, 8, false))
      }
      assert.match(
        (yield* doctor).problem,
        /wasted gas, the newest update took [\d,]+ gas, and the fund refunds 177,744/
      )

      yield* Effect.promise(async () => {
        state(20_000)
        assert.match(await refused(deploying), /market.gas.block is 20000, and was 1000.*lignum propose upgrade/)
        assert.include(await refused(checking()), "blockGas is 3468 instead of 24843")
        state(20_000, { ledRuns: true, leadTime: "8 minutes" })
        const { deciding, shown } = await pass("upgrade")
        assert.include(shown, "lead time changes from none (an open race) to 8m")
        await passDays(7)
        for (const command of [deciding, deploying, checking()]) await ok(command)
      })
      assert.isUndefined(yield* Effect.catchTag(doctor, "Unchecked", () => Effect.undefined))
    })
)

liveWithBls(
  "a rollup of version 0.2.0 keeps its refund, until a successor also refunds the ancestry",
  (its) =>
    Effect.gen(function*() {
      const { checking, deploying, json, ok, pass, passDays } = commandsIn(its)
      const proofSystems = yield* Effect.promise(() => writeBlindKeys(its.at("keys")))
      const parameters = { successionDelay: "10 minutes" }
      its.configure({ ...usual, market, parameters, proofSystems, checkpointInterval: 64, validators: [blsEntry()] })
      const { options } = yield* readDeployable(its.at("rollup.json"))
      const deployment = yield* deploy({ ...options, contracts: releasedContracts("8ac1db2a") })
      yield* writeAddresses(its.at, deployment)
      yield* Effect.promise(async () => {
        await ok(deploying)
        assert.doesNotHaveAnyKeys(json("join.json").rollup.parameters.market, ["refunds", "vaultRevision"])
        assert.include(await ok(checking()), "the refund does not cover an update")
        const settle = await startSettling(its.url, deployment, genesis, its.scheme)
        await settle(4, 4)
        const { deciding } = await pass("upgrade")
        await passDays(1 / 144)
        await ok(deciding)
        for (const interval of [8, 64]) assertCovered(await settle(8, interval))
      })
    })
)

for (const [name, test, release] of [["a new rollup", live], ["a rollup of 0.12.0", liveWithBls, "51e2d683"]]) {
  test(`RW-14: after an upgrade of ${name}, the refund fits a led update over its own vault`, (its) =>
    Effect.gen(function*() {
      const { checking, deploying, json, ok, pass, passDays, program } = commandsIn(its)
      const fields = {
        validators: release ? [blsEntry()] : usual.validators,
        parameters: { successionDelay: "10 minutes", bond: "1 ETH" },
        checkpointInterval: 16,
        settling: { blocksPerUpdate: 16, maxBlocks: 16 },
        market: { ...market, ledRuns: true, verifierGas: { update: 100 } }
      }
      its.configure({ ...fields, proofSystems: program(1) })
      if (release) {
        const { options } = yield* readDeployable(its.at("rollup.json"))
        yield* writeAddresses(its.at, yield* deploy({ ...options, contracts: releasedContracts(release) }))
      }
      yield* Effect.promise(async () => {
        await ok(deploying)
        const settle = await startSettling(its.url, json("join.json"), genesis, its.scheme)
        await settle(16, 16, false)
        its.configure({ ...fields, proofSystems: program(2) })
        const { deciding } = await pass("upgrade")
        await passDays(1 / 144)
        for (const command of [deciding, deploying]) await ok(command)
        const [, leader] = accounts
        const booking = { address: json("proposal.json").decision.contract, abi: stateUpdateAbi, functionName: "book" }
        await Effect.runPromise(send(its, { ...booking, args: [leader.address] }, leader))
        // The leader's first run pays for new storage.
        await settle(16, 16, false, [leader.address])
        assertCovered(await settle(16, 16, false, [leader.address]))
        assert.match(await ok(checking()), /^✓ the refund$/m)
      })
      const join = yield* readJoinFile(its.at("join.json"))
      const copy = yield* withL1Client(confirm(join, {}), { url: its.url, deployment: join })
      assert.deepStrictEqual(copy.success.rollup, join.rollup, "a copy from the link is the team's file")
    }))
}

const withGasTimes = (factor) => async (_, ask) =>
  (await ask()).map(({ calls }) => ({
    calls: calls.map((call) => ({ ...call, gasUsed: toHex(factor * Number(call.gasUsed)) }))
  }))

const unsupported = () => Promise.reject(new RpcRefusal("the method eth_simulateV1 does not exist", -32_601))

live(
  "a provider that cannot measure gets a warning, and a resumed deployment keeps its figures",
  (its) =>
    Effect.gen(function*() {
      const { deploying, ok } = commandsIn(its)
      const { lie, url } = yield* startHostileProvider(its.url)
      its.configure({ ...usual, market, l1: { ...its.configuration.l1, url } })
      const faults = [[unsupported, "does not exist"], [() => [{}], "malformed"], [withGasTimes(10), "factor of 5"]]
      for (const [fault, reason] of faults) {
        lie("eth_simulateV1", fault)
        const said = yield* Effect.promise(() => ok([...deploying, "--dry-run"]))
        assert.match(said, new RegExp(`WARN L1's provider cannot measure .*${reason}[^]*with groth16, assumed`))
      }

      lie("eth_simulateV1", withGasTimes(2))
      yield* Effect.promise(() => its.chain.setAutomine(false))
      const run = yield* Effect.forkChild(its.deploy)
      const pending = Effect.promise(() => its.chain.getTransactionCount({ ...account, blockTag: "pending" }))
      yield* Effect.repeat(Effect.delay(pending, "50 millis"), { until: (count) => count > 0 })
      yield* Fiber.interrupt(run)
      const { refunds } = JSON.parse(readFileSync(its.at("deployment.json"), "utf8"))
      assert.isAbove(refunds[0].blockGas, 120_000)
      lie("eth_simulateV1", undefined)
      yield* Effect.promise(() => its.chain.mine({ blocks: 1 }).then(() => its.chain.setAutomine(true)))
      assert.deepStrictEqual((yield* its.deploy).rollup.parameters.market.refunds, refunds)
    })
)
