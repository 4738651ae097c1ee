// @module-tag realtime
/**
 * A whole node over a real chain that finds proving paid too little: real proofs earn it real reputation, its flag
 * reaches the real contract, and the sequencers read what comes of it.
 */
import { assert, layer } from "@effect/vitest"
import { Effect, Layer, Option, Redacted, Stream } from "effect"
import { createPublicClient, createTestClient, http } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { joinTurns, register } from "../../../bench/L1World.ts"
import { l1Accounts } from "../../../src/devnet/Chain.ts"
import { makePriceSignals } from "../../../src/rollup/sequencer/PriceSignals.ts"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { feeSignalAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { devnetPriceRule } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { startRoles } from "../../../src/prover/node/ProverNode.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { FeeController } from "../../../src/prover/roles/fees/FeeController.ts"
import { RollupView } from "../../../src/chains/l1/RollupView.ts"
import { Store } from "../../../src/prover/store/Store.ts"
import { type Expected, isDoing } from "../roles/activity.ts"
import { fixedLedger } from "./fixedLedger.ts"
import { realNode, Scene } from "./realNode.ts"
import { succeeds, until } from "../../support/until.ts"

const ledger = fixedLedger("test", 2)

/** One update makes a prover active here, and one prover is the quorum. No epoch ends by itself while the test runs. */
const parameters = new ProtocolParameters({
  ...defaultParameters,
  minUpdates: 1,
  signalCap: 10_000,
  signalEpoch: 10 * 24 * 3_600
})

const node = realNode("flag", ledger, {
  parameters,
  fees: { flagging: { costPerGas: devnetPriceRule.floor, minMargin: 0n, leafShare: 7_500, flagAfter: 6n } }
})

const flaggingIs = (expected: Expected) =>
  until(
    `flagging is ${expected._tag}`,
    Effect.gen(function*() {
      const { flagging } = yield* Effect.flatMap(Stream.runHead((yield* FeeController).changes()), Effect.fromOption)
      if (!isDoing(flagging, expected)) return yield* Effect.fail(flagging)
    }),
    succeeds
  )

layer(node, { excludeTestServices: true })("a node that proving pays too little, over a real chain", (it) => {
  it.effect("FM-3, FM-4, ND-3: earns reputation, flags once per epoch, and the sequencers read the multiplier", () =>
    Effect.gen(function*() {
      const scene = yield* Scene
      const { deployment, l1, url } = scene
      const client = createPublicClient({ transport: http(url), cacheTime: 0 })
      const chain = createTestClient({ mode: "anvil", transport: http(url) })
      const onL1 = Effect.promise(() =>
        client.readContract({ address: deployment.feeSignal, abi: feeSignalAbi, functionName: "multiplier" })
      )
      const events = Effect.flatMap(l1.latest, ({ number }) => l1.events(deployment.block, number))
      const signals = makePriceSignals(parameters)
      yield* signals.follow.pipe(Effect.provide(Layer.provide(RollupView.layer, Alarms.layer)), Effect.forkScoped)
      const read = Effect.map(l1.latest, ({ timestamp }) => signals.multiplier(timestamp))
      yield* until(
        "the multiplier is read",
        Effect.flatMap(read, (multiplier) => multiplier === 1_000_000n ? Effect.void : Effect.fail(multiplier)),
        succeeds
      )

      // Without a bond, and before its first update, the contract would refuse the flag, and the node asks before it
      // sends.
      yield* startRoles()
      yield* flaggingIs({ _tag: "NotRegistered" })
      assert.strictEqual(
        (yield* Effect.flip(l1.dryRun({ kind: "flag" }))).message,
        `L1 would refuse the call: FM3_NotRegistered(${l1.account})`
      )
      yield* joinTurns(scene, privateKeyToAccount(Redacted.value(l1Accounts.proverKey)))
      yield* flaggingIs({ _tag: "TooFewUpdates", updates: 0n, minUpdates: 1n })
      assert.strictEqual(
        (yield* Effect.flip(l1.dryRun({ kind: "flag" }))).message,
        "L1 would refuse the call: FM3_NotActive(0, 1)"
      )
      assert.strictEqual(yield* l1.nextNonce, 1)

      yield* register(scene, ledger.checkpoint(2))
      yield* flaggingIs({ _tag: "FlaggedAlready" })
      const standing = yield* l1.signal
      assert.deepStrictEqual(
        [standing.flagged, standing.updates, standing.multiplier],
        [true, 1n, 1_250_000n]
      )
      const gas = ledger.blocks.reduce((sum, { block }) => sum + block.header.proverGasUsed, 0n)
      assert.isTrue(
        standing.reputation <= gas && standing.reputation > gas * 999n / 1_000n,
        "what it proved, a moment ago"
      )
      const [flagged] = (yield* events).filter((event) => event._tag === "Flagged")
      assert.strictEqual(flagged?._tag === "Flagged" ? flagged.prover : "", l1.account)
      assert.strictEqual(yield* l1.nextNonce, 3, "a registration, an update and a flag")
      const store = yield* Store
      const kept = yield* until(
        "the flag is confirmed",
        Effect.flatMap(
          store.outgoing("flag", `${deployment.feeSignal}/${standing.epoch}`),
          (found) =>
            Option.isSome(found) && found.value.state === "confirmed"
              ? Effect.succeed(found.value)
              : Effect.fail("not yet")
        ),
        succeeds
      )
      assert.strictEqual(kept.id, flagged!.at.transaction)
      yield* until(
        "the raised multiplier is read",
        Effect.flatMap(read, (multiplier) => multiplier === 1_250_000n ? Effect.void : Effect.fail(multiplier)),
        succeeds
      )

      // The next epoch has the next flag; then the node's books are good for nothing more, because its cost is what it
      // is.
      yield* Effect.promise(async () => {
        await chain.increaseTime({ seconds: parameters.signalEpoch })
        await chain.mine({ blocks: 1 })
      })
      yield* until(
        "L1 has raised the multiplier again",
        Effect.flatMap(
          events,
          (all) =>
            all.filter(({ _tag }) => _tag === "MultiplierRaised").length === 2 ? Effect.void : Effect.fail("not yet")
        ),
        succeeds
      )
      assert.strictEqual(yield* onL1, 1_562_500n)
      assert.strictEqual(yield* l1.nextNonce, 4)
      assert.strictEqual(
        (yield* Effect.flip(l1.dryRun({ kind: "flag" }))).message,
        `L1 would refuse the call: FM3_AlreadyFlagged(${standing.epoch + 1n})`
      )
      yield* until(
        "the second raise is read",
        Effect.flatMap(read, (multiplier) => multiplier === 1_562_500n ? Effect.void : Effect.fail(multiplier)),
        succeeds
      )

      // What sequencers work out from events and time is what the contract says, far into quiet epochs.
      const { timestamp } = yield* l1.latest
      for (const epochs of [0, 1, 2, 3, 5, 8, 40]) {
        const later = timestamp + BigInt(epochs * parameters.signalEpoch)
        const said = yield* Effect.promise(() =>
          client.readContract({
            address: deployment.feeSignal,
            abi: feeSignalAbi,
            functionName: "multiplier",
            blockOverrides: { time: later }
          })
        )
        assert.strictEqual(signals.multiplier(later), said, `${epochs} epochs on`)
      }
    }).pipe(Effect.scoped))
})
