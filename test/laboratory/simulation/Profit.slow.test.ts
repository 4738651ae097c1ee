/** The profit that a node shows is what L1 has credited to it, less all gas that L1 has charged it. */
import { assert } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { sumOf } from "../../../src/domain/Amount.ts"
import { totalGas } from "../../../src/domain/outbox/Profit.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { makeOperator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { virtual } from "./virtual.ts"
import { auditOf, creditsOf, deedsOf, said, worldOf } from "./world.ts"

const provers = [simulatedAccount(1), simulatedAccount(2)]

/** No node sees the other's pending update, so races are lost on L1. */
const world = worldOf("profit", {
  ledger: { blockTime: "1 minute" },
  chain: { slot: Duration.seconds(12), emptyBlocks: Duration.minutes(1), visibleAfter: Duration.hours(1) }
})

const assertExact = Effect.fnUntraced(function*(node) {
  const mined = (yield* (yield* ModelChain).blocks).flatMap(({ transactions }) => transactions)
  const paid = sumOf(mined.filter(({ transaction }) => transaction.sender === node.account).map((each) => each.paid))
  const credited = sumOf(Object.values(yield* creditsOf(node.account)))
  const { profit } = yield* auditOf(node)
  assert.deepStrictEqual([profit.credited, totalGas(profit), profit.uncounted], [credited, paid, 0])
  for (const periods of [profit.hours, profit.days]) {
    assert.strictEqual(periods.reduce((sum, each) => sum + each.credited - each.gas, 0n), credited - paid)
  }
})

virtual(
  "the profit is exact with lost races and claims, after a restart and after the store's pruning",
  () =>
    Effect.gen(function*() {
      const settings = { settling: { profitableOnly: false }, auditing: { claimAtLeast: 1n, claimGasShare: 1n } }
      const nodes = yield* Effect.forEach(provers, (account) => makeOperator({ name: account, account, ...settings }))
      for (const [runs, pause] of [["3 minutes", "10 seconds"], ["10 minutes", "25 hours"]]) {
        for (const node of nodes) yield* node.start
        yield* Effect.sleep(runs)
        for (const node of nodes) yield* node.stop
        yield* Effect.sleep(pause)
      }
      for (const node of nodes) yield* node.start
      yield* Effect.sleep("2 minutes")
      for (const node of nodes) {
        assert.isAtMost((yield* node.store.allOutgoing).length, 1)
        yield* assertExact(node)
      }
      const deeds = (yield* Effect.forEach(provers, deedsOf)).flat()

      assert.include(deeds, "claim")
      assert.isAbove(deeds.filter((deed) => deed.startsWith("update")).length, (yield* said("StateUpdated")).length)
    }).pipe(Effect.provide(world))
)
