/** Whole nodes beside a prover that replaces their proofs, and in a rollup with assigned blocks. */
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Layer } from "effect"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { layerNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import {
  accounts,
  alarmsOf,
  begunBy,
  idleOf,
  operatorOf,
  paidBlocks,
  proofs,
  settledTo,
  startSharing
} from "./sharingNodes.ts"
import { pass, virtual } from "./virtual.ts"
import { minute, said, worldOf } from "./world.ts"

const besideRacer = Effect.provide(worldOf("racer", {
  provers: accounts.slice(0, 2),
  ledger: { blockTime: Duration.seconds(10), checkpointInterval: 4, length: 120, demand: () => 8_000n }
}))

const outraced = Effect.gen(function*() {
  const node = yield* operatorOf(0, { blocksPerUpdate: 8 })
  const racer = yield* operatorOf(1, { blocksPerUpdate: 4 })
  yield* Effect.all([node.start, racer.start])
  yield* settledTo(72)
  assert.deepStrictEqual([yield* alarmsOf(node), yield* alarmsOf(racer)], [["ProofsReplaced"], []])
  return [node, racer]
})

virtual(
  "a node stands back beside a lone racer, and proves for good once the racer has stopped",
  () =>
    Effect.gen(function*() {
      const [node, racer] = yield* outraced
      const lost = (yield* begunBy(node)).length
      yield* settledTo(80)
      yield* racer.stop
      yield* pass(minute)
      assert.lengthOf(yield* begunBy(node), lost)
      assert.include(yield* idleOf(node), "this node stands back")

      yield* pass(4 * minute)
      assert.include(yield* paidBlocks(node), 81)
      assert.deepStrictEqual(yield* alarmsOf(node), [])
      yield* settledTo(120)
      const [last] = (yield* said("StateUpdated")).slice(-1)
      assert.isBelow(last.time - 10 * last.to.number, minute, "blocks no longer wait")
    }).pipe(besideRacer)
)

virtual("`lignum jobs retry` ends a node's standing back", () =>
  Effect.gen(function*() {
    const [node] = yield* outraced
    yield* Effect.andThen(node.jobs.endPauses, pass(5))
    assert.deepStrictEqual(yield* alarmsOf(node), [])
  }).pipe(besideRacer))

describe("RW-13: assigned blocks", () => {
  const market = { ...noMarketRules, assignedBlocks: true }
  const parameters = new ProtocolParameters({ ...defaultParameters, targetLag: 5 * minute, market })
  const inWorld = (provers, length) =>
    Effect.provide(Layer.merge(
      worldOf("assigned", {
        parameters,
        provers,
        ledger: { blockTime: Duration.seconds(20), checkpointInterval: 4, length }
      }),
      layerNetwork()
    ))
  const settling = { blocksPerUpdate: 4 }
  /** Blocks have assignees from the first update on. */
  const assigned = (numbers) => numbers.filter((number) => number > 8)

  for (const [kind, more] of [["single", {}], ["merged", { proofs: { ...proofs, mergeTime: Duration.seconds(1) } }]]) {
    virtual(
      `nodes prove and earn their own blocks, and an unregistered one says why it has none (${kind} proofs)`,
      () =>
        Effect.gen(function*() {
          const [even, odd, stranger] = yield* Effect.forEach([0, 1, 2], (i) => startSharing(i, settling, more))
          yield* settledTo(16)
          for (const [node, own] of [[even, [10, 12, 14, 16]], [odd, [9, 11, 13, 15]], [stranger, []]]) {
            assert.deepStrictEqual([assigned(yield* begunBy(node)), assigned(yield* paidBlocks(node))], [own, own])
          }
          assert.deepStrictEqual([yield* alarmsOf(even), yield* alarmsOf(stranger)], [[], ["NoBlocksAssigned"]])
        }).pipe(inWorld(accounts.slice(0, 2), 16))
    )
  }

  virtual(
    "a dead registration delays blocks once, and its prover earns again when it starts",
    () =>
      Effect.gen(function*() {
        const node = yield* startSharing(0, settling)
        yield* settledTo(32)
        const waits = (yield* said("StateUpdated")).map(({ from, time }) => time - 20 * (from.number + 1))
        assert.isAtLeast(Math.max(...waits), 5 * minute)
        assert.isBelow(Math.max(...waits), 6 * minute)
        assert.isBelow(waits.at(-1), 2 * minute)
        assert.deepStrictEqual(yield* alarmsOf(node), [])

        const late = yield* startSharing(1, settling)
        yield* settledTo(44)
        assert.includeMembers(yield* paidBlocks(late), [37, 39, 41, 43])
        assert.notIncludeMembers(yield* begunBy(node), [41])
      }).pipe(inWorld(accounts.slice(0, 2), 44))
  )
})
