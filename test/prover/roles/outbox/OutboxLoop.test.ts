/** What one iteration of the outbox's loop signs, sends and records, for given facts on L1 (ND-3). */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { TestClock } from "effect/testing"
import { CallRefused, TransactionForeign, TransactionRefused } from "../../../../src/chains/l1/L1.ts"
import { runOutboxOnce } from "../../../../src/prover/roles/outbox/OutboxLoop.ts"
import { at, fees } from "../../../domain/outbox/account.ts"
import { blockAt, bumped, cancellation, first, makeStandIn, outgoingWith } from "./standIn.ts"

const runOnce = (sender) => Effect.provide(runOutboxOnce(sender), Logger.layer([]))
const runAfter = (ms, sender) => Effect.andThen(TestClock.adjust(ms), runOnce(sender))

/** Block 98 has the three required confirmations. */
const receipt = { block: 98, succeeded: true, gasUsed: 90_000n, cost: 17_000_000n }
const nonceUsed = { nextNonce: 8, pendingNonce: 8 }
const refusedCall = Effect.fail(new CallRefused({ error: "ST1_NotTheTip" }))

describe("a finished transaction", () => {
  const pending = outgoingWith({ variants: [first, bumped, cancellation] })

  // The second variant is the most expensive. At least a quarter of its 59,400,000 wei counts, or half if no call ran.
  it.effect.each([
    ["a success", first, { cost: 17_000_000n }, "confirmed", "done", 17_000_000n],
    ["a success with a very cheap receipt", first, { cost: 5n }, "confirmed", "done", 14_850_000n],
    ["a revert", bumped, { cost: 6n, succeeded: false }, "abandoned", "reverted", 14_850_000n],
    ["a cancellation", cancellation, { cost: 7n }, "abandoned", "undone", 29_700_000n]
  ])(
    "is recorded with the counted and the paid cost of %s",
    ([, { hash }, changes, end, outcome, cost]) =>
      Effect.gen(function*() {
        const receipts = { [hash]: { ...receipt, ...changes } }
        const { sender, state, writes } = yield* makeStandIn({ ...nonceUsed, pending, receipts })
        yield* runOnce(sender)
        const paid = changes.cost
        expect(writes.at(-1)).toEqual(["settleOutgoing", first.hash, end, { outcome, cost, paid }])
        const succeeded = outcome === "done"
        expect((yield* state).lastEnded).toEqual({ outgoing: pending, succeeded, paid, transaction: hash })
        expect(sender.memory.account).toBeUndefined()
      })
  )

  it.effect.each([
    ["a foreign transaction", { hash: "0xff", block: 98 }, 29_700_000n],
    ["an unknown transaction", { block: 98 }, 59_400_000n],
    ["a foreign transaction that lacks a confirmation", { hash: "0xff", block: 99 }, undefined],
    ["an own variant whose receipt is late", { hash: bumped.hash, block: 98 }, undefined]
  ])(
    "is written off only once another transaction is final: its nonce is used by %s",
    ([, use, cost]) =>
      Effect.gen(function*() {
        const { sender, writes } = yield* makeStandIn({ ...nonceUsed, pending, uses: { 7: use } })
        yield* runOnce(sender)
        const writeOff = ["settleOutgoing", first.hash, "abandoned", { outcome: "foreign", cost, paid: 0n }]
        expect(writes).toEqual(cost === undefined ? [] : [writeOff])
      })
  )

  it.effect("waits ten minutes for a receipt, counted from the use of its nonce", () =>
    Effect.gen(function*() {
      const { facts, sender, writes } = yield* makeStandIn({ pending, mempool: [cancellation.hash] })
      yield* runOnce(sender)
      Object.assign(facts, nonceUsed)
      yield* runAfter(30_000, sender)
      yield* runAfter(599_999, sender)
      expect(writes).toEqual([])
      facts.block = blockAt(101)
      yield* runAfter(1, sender)
      expect(writes).toMatchObject([["settleOutgoing", first.hash, "abandoned", { cost: 59_400_000n }]])
    }))

  // The included variant has a gas limit of 120,000, and the newest one of 150,000.
  it.effect.each([
    ["88 % of its own gas limit", 105_600n, [], true, 360],
    ["just under 88 %", 105_599n, [], false, 120],
    ["half, after a revert of the previous nonce", 60_000n, [6], false, 360],
    ["half, after a revert of an older nonce", 60_000n, [5], false, 120]
  ])(
    "stores the gas margin before it frees the nonce, if a revert used %s",
    ([, gasUsed, nonces, outOfGas, margin]) =>
      Effect.gen(function*() {
        const { sender, writes } = yield* makeStandIn({
          ...nonceUsed,
          pending: outgoingWith({ variants: [first, bumped] }),
          receipts: { [first.hash]: { ...receipt, succeeded: false, gasUsed } },
          spendings: nonces.map((nonce) => ({ nonce, kind: "update", outcome: "reverted", cost: 1n, at: 0 }))
        })
        yield* runAfter(1_234, sender)
        expect(writes.map(([name]) => name)).toEqual(["putNote", "settleOutgoing"])
        expect(writes[0][2]).toEqual({ update: { transaction: first.hash, outOfGas, margin, at: 1_234 } })
      })
  )

  it.effect("is recorded in the block of its last confirmation", () =>
    Effect.gen(function*() {
      const receipts = { [first.hash]: { ...receipt, block: 100 } }
      const { facts, sender, state, writes } = yield* makeStandIn({ ...nonceUsed, pending, receipts })
      yield* runOnce(sender)
      facts.block = blockAt(101)
      yield* runOnce(sender)
      expect((yield* state).pending.activity).toMatchObject({ _tag: "Confirming", depth: 2, confirmations: 3 })
      expect(writes).toEqual([])
      facts.block = blockAt(102)
      yield* runOnce(sender)
      expect(writes).toMatchObject([["settleOutgoing", first.hash, "confirmed", { outcome: "done" }]])
    }))
})

describe("a pending transaction", () => {
  const waiting = { pending: outgoingWith(), mempool: [first.hash] }
  /** An eighth more than the first offer, in both parts. */
  const raised = fees(396n, 36n)
  const feeBump = [["resign", first.hash, 120_000n, raised], ["putVariant", first.hash, bumped]]

  it.effect.each([[44_999, []], [45_000, feeBump]])(
    "gets a stored fee bump only after replaceAfter: %i ms",
    ([ms, expected]) =>
      Effect.gen(function*() {
        const { sender, writes } = yield* makeStandIn(waiting)
        yield* runAfter(7_000, sender)
        yield* runAfter(ms, sender)
        expect(writes).toEqual(expected)
      })
  )

  it.effect("sends a fee bump once, and waits replaceAfter again", () =>
    Effect.gen(function*() {
      const { facts, sender, writes } = yield* makeStandIn(waiting)
      yield* runOnce(sender)
      facts.pending = outgoingWith({ variants: [first, bumped] })
      yield* runAfter(45_000, sender)
      facts.mempool = [first.hash, bumped.hash]
      yield* runAfter(44_999, sender)
      expect(writes).toEqual([["send", bumped.hash]])
    }))

  // The update earns 380 wei for each gas, and may lose 30 more when it is overdue.
  it.effect.each([[false, []], [true, feeBump]])(
    "is bumped at a loss only if overdue: %s",
    ([overdue, expected]) =>
      Effect.gen(function*() {
        const { sender, writes } = yield* makeStandIn({ ...waiting, pending: outgoingWith({ worth: 38_000_000n }) })
        yield* runOnce(sender)
        sender.memory.overdue = overdue
        yield* runAfter(45_000, sender)
        expect(writes).toEqual(expected)
      })
  )

  // The fee bump can cost 47,520,000 wei, and the whole budget is spent.
  it.effect.each([[47_519_999n, []], [47_520_000n, feeBump]])(
    "is bumped only if just confirmed earnings make room in the budget: %s wei",
    ([amount, expected]) =>
      Effect.gen(function*() {
        const spendings = [{ nonce: 6, kind: "update", outcome: "done", cost: 10n ** 9n, at: 0 }]
        const { sender, writes } = yield* makeStandIn({ ...waiting, spendings })
        yield* runOnce(sender)
        const known = { confirmed: [{ amount, at: 0 }], confirmedAt: 1 }
        sender.earnings.confirm = () => Effect.sync(() => sender.earnings.known = known)
        yield* runAfter(45_000, sender)
        expect(writes).toEqual(expected)
      })
  )

  it.effect.each([
    ["is cancelled", 7, [["cancel", first.hash, raised], ["putVariant", first.hash, cancellation]]],
    ["is not cancelled if L1 has just included it", 8, []]
  ])("whose call would fail %s", ([, nextNonce, expected]) =>
    Effect.gen(function*() {
      const { facts, sender, writes } = yield* makeStandIn(waiting)
      facts.call = Effect.andThen(Effect.sync(() => facts.nextNonce = nextNonce), refusedCall)
      yield* runOnce(sender)
      expect(writes).toEqual(expected)
      expect(sender.memory.refusals).toEqual(new Map())
    }))

  it.effect("is cancelled after three periods of refusals, and its size gets a backoff of five minutes", () =>
    Effect.gen(function*() {
      const sending = Effect.fail(new TransactionRefused({ reason: "oversized" }))
      const { facts, sender, writes } = yield* makeStandIn({ pending: outgoingWith(), sending })
      // This stop-loss allows no fee bump.
      sender.policy = { ...sender.policy, maxFeePerGas: 352n }
      yield* runAfter(1_000, sender)
      yield* runAfter(134_999, sender)
      expect(writes).toEqual([["send", first.hash], ["send", first.hash]])
      facts.block = blockAt(101)
      yield* runAfter(1, sender)
      expect(writes.slice(3)).toEqual([
        ["cancel", first.hash, fees(352n, 32n)],
        ["putVariant", first.hash, cancellation]
      ])
      const backoff = { gas: 100_000n, reason: "oversized", rest: 300_000, resumesAt: 436_000 }
      expect(sender.memory.refusals).toEqual(new Map([["update", backoff]]))
    }))

  it.effect.each([["oldest", first], ["newest", bumped]])(
    "is abandoned unsent if its %s variant is forged",
    ([, forged]) =>
      Effect.gen(function*() {
        const { sender, writes } = yield* makeStandIn({ pending: outgoingWith({ variants: [first, bumped] }) })
        sender.l1.checkOwn = ({ hash, nonce }) =>
          hash === forged.hash && nonce === 7 ? Effect.fail(new TransactionForeign({ reason: "forged" })) : Effect.void
        yield* runOnce(sender)
        expect(writes).toEqual([["settleOutgoing", first.hash, "abandoned"]])
      })
  )
})

describe("a confirmed transaction that a reorg has removed", () => {
  const confirmed = [outgoingWith({ state: "confirmed" })]

  it.effect("is sent before the pending one", () =>
    Effect.gen(function*() {
      const { sender, writes } = yield* makeStandIn({
        confirmed,
        pending: outgoingWith({ nonce: 8, variants: [bumped] })
      })
      yield* runOnce(sender)
      expect(writes).toEqual([["send", first.hash]])
    }))

  it.effect("counts a fee bump's maximum cost before it stores the fee bump", () =>
    Effect.gen(function*() {
      const { sender, writes } = yield* makeStandIn({ confirmed, mempool: [first.hash] })
      yield* runOnce(sender)
      yield* runAfter(45_000, sender)
      expect(writes.slice(1)).toEqual([
        ["settleOutgoing", first.hash, "confirmed", { outcome: "done", cost: 120_000n * 396n }],
        ["putVariant", first.hash, bumped]
      ])
    }))

  it.effect.each([
    ["the view has counted a reorg", { reorganisations: 1 }, 0, true],
    ["the last settled block has changed", { tip: { hash: "another tip" } }, 0, true],
    ["another block has the same number", { block: { ...blockAt(100), hash: "another block" } }, 0, true],
    ["five minutes have passed", {}, 300_000, true],
    ["less time has passed without a sign", {}, 299_999, false]
  ])(
    "is found by an idle loop only after a sign of a reorg or five minutes: %s",
    ([, signs, ms, isSent]) =>
      Effect.gen(function*() {
        const { facts, sender, writes } = yield* makeStandIn({ ...nonceUsed, confirmed })
        yield* runOnce(sender)
        Object.assign(facts, { nextNonce: 7, pendingNonce: 7, block: blockAt(101) }, signs)
        yield* runAfter(ms, sender)
        expect(writes).toEqual(isSent ? [["send", first.hash]] : [])
      })
  )
})

describe("AccountLow", () => {
  /** The last update used 500,000 gas, so 20 updates cost 2,000,000,000 wei. */
  const low = {
    ...at(170n, 30n),
    balance: 1_999_999_999n,
    own: { credited: 50n, claimed: 8n },
    updates: ["older", "last"].map((transaction) => ({ event: { at: { transaction } } })),
    receipts: { older: { gasUsed: 1n }, last: { gasUsed: 500_000n } }
  }

  it.effect("is raised below the cost of 20 updates, and ends in the block of a top-up", () =>
    Effect.gen(function*() {
      const { alarms, facts, sender } = yield* makeStandIn(low)
      yield* runOnce(sender)
      const alarm = { _tag: "AccountLow", account: "the sender", balance: low.balance, updates: 19, credit: 42n }
      expect(alarms["outbox balance"]).toEqual(alarm)
      Object.assign(facts, { balance: 2_000_000_000n, block: blockAt(101), receipts: {} })
      yield* runOnce(sender)
      expect(alarms["outbox balance"]).toBeUndefined()
    }))
})
