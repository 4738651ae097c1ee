import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { BlockNumber } from "../../../../src/domain/Amount.ts"
import { defaultParameters, ProtocolParameters } from "../../../../src/domain/contracts/ProtocolParameters.ts"
import { closeUpdates } from "../../../../src/prover/roles/auditor/Retention.ts"
import { makeOperator } from "../../../laboratory/simulation/EagerOperator.ts"
import { simulatedAccount } from "../../../../src/laboratory/Simulation.ts"
import { ref } from "../../../domain/builders.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { assertSound, defaultWorldOf } from "../../../laboratory/simulation/world.ts"

/**
 * An L1 that has a block every 12 seconds, as of a block, with updates to blocks of the rollup in blocks of its own.
 */
const rollup = (block: number, ...updates: ReadonlyArray<readonly [to: number, at: number]>) =>
  ({
    block: { number: block, timestamp: BigInt(12 * block) },
    updates: updates.map(([to, at]) => ({ event: { to: ref(to), at: { block: at, timestamp: BigInt(12 * at) } } }))
  }) as unknown as Parameters<typeof closeUpdates>[1]

const hour = 3_600

describe("what can be pruned", () => {
  it("RW-4: nothing while L1 may take an update back, or take another proof of its blocks", () => {
    const updates = [[8, 1_000], [16, 1_010]] as const
    assert.isUndefined(closeUpdates([], rollup(1_300, ...updates), hour).settled, "an hour after the first")
    assert.strictEqual(closeUpdates([], rollup(1_301, ...updates), hour).settled, 8)
    assert.strictEqual(closeUpdates([], rollup(1_311, ...updates), hour).settled, 16)
    assert.isUndefined(closeUpdates([], rollup(1_063, ...updates), 60).settled, "63 L1 blocks on the first")
    assert.strictEqual(closeUpdates([], rollup(1_064, ...updates), 60).settled, 8)
  })

  it("updates that the view does not list any more are remembered, and those that L1 took back are not", () => {
    const first = closeUpdates([], rollup(1_002, [8, 1_000], [16, 1_001]), hour)
    const second = closeUpdates(first.open, rollup(1_010, [24, 1_009]), hour)
    assert.deepStrictEqual(second.open.map(({ to }) => to), [8, 16, 24] as never)
    assert.strictEqual(closeUpdates(second.open, rollup(1_302, [32, 1_302]), hour).settled, 16)
    const back = closeUpdates(second.open, rollup(1_012, [16, 1_011]), hour)
    assert.deepStrictEqual(back.open.map(({ block, to }) => [to, block]), [[8, 1_000], [16, 1_011]] as never)
  })

  virtual(
    "a node keeps no proof of what is settled for good, and knows how many there were",
    () =>
      Effect.gen(function*() {
        const node = yield* makeOperator({
          name: "alice",
          account: simulatedAccount(1),
          settling: { blocksPerUpdate: 2 }
        })
        yield* node.start
        yield* pass(Duration.hours(2))
        const proofs = node.store.proofsBeyond(BlockNumber.make(0))
        assert.strictEqual((yield* proofs).length, 4)
        yield* pass(Duration.hours(6))
        assert.deepStrictEqual(yield* proofs, [])
        assert.strictEqual(yield* node.store.blocksProven(node.account), 4)
        assert.deepStrictEqual(
          (yield* node.store.earnings(9)).map(({ firstBlock, lastBlock }) => `${firstBlock} to ${lastBlock}`),
          ["3 to 4", "1 to 2"]
        )
        yield* assertSound(node)
      }).pipe(Effect.provide(defaultWorldOf("pruned")))
  )

  // No other duration of the protocol lies between the two looks.
  const parameters = new ProtocolParameters({ ...defaultParameters, redundancyWindow: 10 * hour })

  virtual(
    "RW-4: the auditor keeps proofs for the redundancy window, and for no other duration",
    () =>
      Effect.gen(function*() {
        const node = yield* makeOperator({
          name: "alice",
          account: simulatedAccount(1),
          settling: { blocksPerUpdate: 2, parameters }
        })
        yield* node.start
        const proofsAfter = (hours) =>
          Effect.andThen(pass(Duration.hours(hours)), node.store.proofsBeyond(BlockNumber.make(0)))
        assert.deepStrictEqual([(yield* proofsAfter(10)).length, (yield* proofsAfter(2)).length], [4, 0])
      }).pipe(Effect.provide(defaultWorldOf("kept", { parameters })))
  )
})
