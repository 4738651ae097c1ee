/** A whole node that buys its proofs (OC-8). */
import { expect } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { sumOf } from "../../../src/domain/Amount.ts"
import { buyBeside, gwei, inMarket, startBuyer, usualPrices } from "./buyer.ts"
import { alarmsOf, idleOf, settledTo, tip } from "./sharingNodes.ts"
import { pass, virtual } from "./virtual.ts"
import { activityOf, auditOf, until } from "./world.ts"

const settling = { blocksPerUpdate: 8 }
const alone = inMarket({ blocks: 8, provers: 1 })
const spentBy = ({ service }) => sumOf(service.sold.map(({ cost }) => cost))
const hasAlarm = (node, code) => Effect.map(alarmsOf(node), (codes) => codes.includes(code))

virtual("OC-8: a buyer that a faster rival would overtake stops after its first proof", () =>
  Effect.gen(function*() {
    expect(yield* buyBeside({ blocks: 32, buyer: [100, 8], rivals: [[10, 2]] })).toEqual({ bought: 1, paid: 0 })
  }))

virtual(
  "OC-8: an outage raises one alarm, a restart buys nothing twice, and the profit counts all proofs",
  () =>
    Effect.gen(function*() {
      const node = yield* startBuyer([30, 4], { settling })
      node.service.fault = "the balance is empty"
      yield* pass("5 minutes")
      expect(yield* alarmsOf(node)).toEqual(["ProofServiceFailing"])
      node.service.fault = undefined
      yield* until("proofs are bought", Effect.sync(() => node.service.sold.length >= 3))
      yield* Effect.andThen(node.stop, node.start)
      yield* Effect.andThen(settledTo(8), pass("1 minute"))
      expect(node.service.sold.filter(({ kind }) => kind === "block").map(({ block }) => block).sort()).toEqual([
        1,
        2,
        3,
        4,
        5,
        6,
        7,
        8
      ])
      expect([(yield* auditOf(node)).profit.proofs, yield* alarmsOf(node)]).toEqual([spentBy(node), []])
    }).pipe(alone)
)

virtual(
  "OC-8: after a restart, the settler finishes the final proof that it has ordered, although more blocks are proven",
  () =>
    Effect.gen(function*() {
      const node = yield* startBuyer([5, 4], { settling, proofs: { submissionTime: Duration.minutes(4) } })
      const ordered = () => node.service.sold.filter(({ kind }) => kind === "submission").length
      yield* until("the final proof is ordered", Effect.sync(() => ordered() === 1))
      yield* pass("3 minutes")
      yield* Effect.andThen(node.stop, node.start)
      yield* settledTo(8)
      expect(yield* tip).toBe(8)
      yield* settledTo(16)
      expect(ordered()).toBe(2)
    }).pipe(inMarket({ blocks: 16, provers: 1 }))
)

virtual("OC-8: a spent budget stops the node with an alarm", () =>
  Effect.gen(function*() {
    const dailyBudget = 3n * usualPrices.block
    const node = yield* startBuyer([10, 4], { settling, dailyBudget })
    yield* until("the alarm is on", hasAlarm(node, "ProofBudgetSpent"))
    yield* Effect.andThen(settledTo(1), pass("30 seconds"))
    expect(spentBy(node)).toBeLessThanOrEqual(dailyBudget)
    expect(yield* idleOf(node)).toMatch(/is left of `buying.dailyBudget`/)
    expect(node.service.asked - node.service.sold.length).toBeLessThanOrEqual(2)
  }).pipe(alone))

virtual(
  "OC-8: a node buys no block that costs more than it earns, and goes on when the price has fallen",
  () =>
    Effect.gen(function*() {
      const node = yield* startBuyer([10, 4], { settling, prices: { block: 500_000n * gwei } })
      yield* pass("2 minutes")
      expect([node.service.sold, node.service.asked, yield* alarmsOf(node)]).toEqual([[], 1, []])
      expect(yield* idleOf(node)).toMatch(/block 1: it would cost .* to buy, and earns/)
      node.service.prices.block = usualPrices.block
      yield* settledTo(8)
    }).pipe(alone)
)

virtual(
  "OC-8: a final proof that costs more than its share is bought only when no rival has settled",
  () =>
    Effect.gen(function*() {
      const node = yield* startBuyer([5, 4], { settling, prices: { submission: 500_000n * gwei } })
      yield* until("the settler waits", Effect.map(activityOf(node), ({ _tag }) => _tag === "NotBought"))
      expect(yield* tip).toBe(0)
      yield* settledTo(8)
      expect(node.service.sold.filter(({ kind }) => kind === "submission").length).toBe(1)
    }).pipe(alone)
)

virtual("OC-8: the operator can allow a loss", () =>
  Effect.gen(function*() {
    const node = yield* startBuyer([5, 4], { settling, atLoss: true, prices: { block: 500_000n * gwei } })
    yield* settledTo(8)
    expect(node.service.sold.length).toBe(8 + 7 + 1)
  }).pipe(alone))

virtual("OC-8: in a backlog, a budget for an update and a half settles all that it buys", () =>
  Effect.gen(function*() {
    yield* pass("7 minutes")
    const dailyBudget = 13n * usualPrices.block + 11n * usualPrices.merge + 2n * usualPrices.submission
    const node = yield* startBuyer([10, 8], { settling, dailyBudget })
    yield* Effect.andThen(settledTo(13), pass("1 minute"))
    expect([yield* tip, spentBy(node)]).toEqual([13, dailyBudget])
  }).pipe(inMarket({ blocks: 32, provers: 1 })))

virtual("OC-8: with consent, a node buys expensive blocks to reach its pay behind them", () =>
  Effect.gen(function*() {
    const prices = { 2: 500_000n * gwei, 3: 500_000n * gwei }
    const node = yield* startBuyer([5, 4], { settling, prices, planning: { unblockAtLoss: true } })
    yield* pass("3 minutes")
    expect(yield* idleOf(node)).toMatch(/block 2: it would cost/)
    yield* settledTo(24)
    expect(yield* alarmsOf(node)).toEqual([])
  }).pipe(inMarket({ blocks: 24, provers: 1 })))
