/** Which limits reach the price of a new transaction and the store, and when nothing is signed (ND-3). */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { enqueueTransaction } from "../../../../src/prover/roles/outbox/Enqueue.ts"
import { readAccount, recentAccount } from "../../../../src/prover/roles/outbox/OutboxFacts.ts"
import { storedPending } from "../../../../src/prover/roles/outbox/StoredTransactions.ts"
import { day, fees, gas } from "../../../domain/outbox/account.ts"
import { blockAt, bumped, cancellation, first, identity, makeStandIn, outgoingWith } from "./standIn.ts"

const call = { kind: "update" }
const expected = [{ block: 12, account: "a prover", kind: "leaf", amount: 5n }]
const intent = { ...identity, call, expected }
const findHold = (attempt) => Effect.match(attempt, { onFailure: ({ hold }) => hold, onSuccess: () => undefined })

it.effect("a transaction is stored with its limits and its expected credits", () =>
  Effect.gen(function*() {
    const { sender, writes } = yield* makeStandIn()
    const limits = { worth: 30_000_000n, expiresAt: 864_321n, mustPay: true, firstPay: 17n }
    yield* enqueueTransaction(sender, { ...intent, ...limits })
    expect(writes).toEqual([
      ["sign", call, 7, 120_000n, fees(300n, 32n)],
      ["putOutgoing", outgoingWith(limits), expected]
    ])
  }))

// The update earns 200 wei for each of its 100,000 gas.
it.effect.each([
  ["its earnings", {}, false, {}, 200n],
  ["its earnings and maxLoss, if it is overdue", {}, true, {}, 230n],
  ["its earnings, if it is overdue but must pay", { mustPay: true }, true, {}, 200n],
  ["its earnings for the role's own estimate", { gas: 80_000n }, false, {}, 250n],
  [
    "its earnings, the default loss and its new payees",
    { gas: 10n ** 14n, worth: 10n ** 16n, firstPay: 10n ** 15n },
    true,
    {
      maxLoss: undefined,
      dailyBudget: undefined
    },
    210n
  ]
])("an update's fee is limited by %s", ([, changes, overdue, limits, maxFeePerGas]) =>
  Effect.gen(function*() {
    const { sender, writes } = yield* makeStandIn({ balance: 10n ** 18n })
    sender.policy = { ...sender.policy, ...limits }
    sender.memory.overdue = overdue
    yield* enqueueTransaction(sender, { ...intent, worth: 20_000_000n, ...changes })
    expect(writes[0].at(-1).maxFeePerGas).toBe(maxFeePerGas)
  }))

it.effect.each([
  [
    "another is pending",
    { pending: outgoingWith({ subject: "a claim" }) },
    { _tag: "AnotherFirst", subject: "a claim" }
  ],
  [
    "a reorg has removed the last one",
    { confirmed: [outgoingWith({ subject: "a flag" })] },
    { _tag: "AnotherFirst", subject: "a flag" }
  ],
  ["a foreign transaction is pending", { pendingNonce: 8 }, { _tag: "ForeignTransaction", nonce: 7 }],
  ["one wei is missing", { balance: 42_239_999n }, { _tag: "AccountEmpty", balance: 42_239_999n, needed: 42_240_000n }]
])("nothing is signed if %s", ([, changes, hold]) =>
  Effect.gen(function*() {
    const { sender, writes } = yield* makeStandIn(changes)
    expect(yield* findHold(enqueueTransaction(sender, intent))).toEqual(hold)
    expect(writes).toEqual([])
  }))

it.effect("a transaction is not acknowledged if another host has stored one first", () =>
  Effect.gen(function*() {
    const { sender } = yield* makeStandIn()
    sender.store.putOutgoing = () => Effect.succeed(false)
    expect(yield* findHold(enqueueTransaction(sender, intent))).toMatchObject({ _tag: "AnotherFirst" })
  }))

it.effect.each([
  ["is kept if its nonce is the next one", 7, {}, false],
  ["is kept if its call has succeeded", 6, { [bumped.hash]: { succeeded: true } }, false],
  ["is abandoned if its call has reverted", 6, { [bumped.hash]: { succeeded: false } }, true],
  ["is abandoned if its cancellation was included", 6, { [cancellation.hash]: { succeeded: true } }, true],
  ["is abandoned if another transaction has its nonce", 6, {}, true]
])(
  "a key is not signed twice, and its stored transaction %s",
  ([, nonce, receipts, isAbandoned]) =>
    Effect.gen(function*() {
      const duplicate = outgoingWith({ nonce, state: "confirmed", variants: [first, bumped, cancellation] })
      const { sender, writes } = yield* makeStandIn({ duplicate, receipts })
      expect(yield* findHold(enqueueTransaction(sender, intent))).toEqual({ _tag: "Done" })
      expect(writes).toEqual(isAbandoned ? [["settleOutgoing", first.hash, "abandoned"]] : [])
    })
)

it.effect.each([
  ["the same kind", "update", 4_999, { _tag: "TransactionRefused", reason: "oversized" }],
  ["the same kind, at the end", "update", 5_000, undefined],
  ["another kind", "claim", 0, undefined]
])(
  "the backoff after a refusal holds back only its kind, until it ends: %s",
  ([, kind, ms, hold]) =>
    Effect.gen(function*() {
      const { sender } = yield* makeStandIn()
      sender.memory.refusals.set(kind, { gas, reason: "oversized", resumesAt: 5_000 })
      yield* TestClock.adjust(ms)
      expect(yield* findHold(enqueueTransaction(sender, intent))).toEqual(hold)
    })
)

it.effect("a spent budget waits for the providers, and counts the earnings that they confirm", () =>
  Effect.gen(function*() {
    const spendings = [{ nonce: 6, kind: "update", outcome: "done", cost: 10n ** 9n, at: 0 }]
    const { sender } = yield* makeStandIn({ spendings })
    const requests = []
    sender.earnings.confirm = (...request) =>
      Effect.sync(() => {
        requests.push(request)
        sender.earnings.known = { confirmed: [{ amount: 42_240_000n, at: 0 }], confirmedAt: 0 }
      })
    yield* enqueueTransaction(sender, { ...intent, gas })
    expect(requests).toEqual([[spendings, 42_240_000n, true]])
  }))

it.effect("the account has a day's spendings and the older reverts in a row, each once", () =>
  Effect.gen(function*() {
    const reverts = [999, 1_000, 1_001].map((at) => ({ kind: "update", outcome: "reverted", at }))
    const older = { kind: "claim", outcome: "reverted", at: 999 }
    const { sender } = yield* makeStandIn({ spendings: [older, ...reverts], reverts: [older, ...reverts] })
    yield* TestClock.adjust(day + 1_000)
    expect((yield* readAccount(sender)).spendings.toSorted((a, b) => a.at - b.at)).toEqual(reverts)
  }))

it.effect.each([
  ["within 15 seconds", 100, 14_999, 7],
  ["after 15 seconds", 100, 15_000, 8],
  ["in a new block", 101, 0, 8]
])("the account is cached for one block and 15 seconds: %s", ([, number, ms, nonce]) =>
  Effect.gen(function*() {
    const { facts, sender } = yield* makeStandIn()
    yield* readAccount(sender)
    Object.assign(facts, { nextNonce: 8, block: blockAt(number) })
    yield* TestClock.adjust(ms)
    expect((yield* recentAccount(sender)).nextNonce).toBe(nonce)
  }))

it.effect("an unreadable transaction holds back all others until a day after the mempool last had its nonce", () =>
  Effect.gen(function*() {
    const { facts, sender, writes } = yield* makeStandIn({ pendingNonce: 8 })
    const unreadable = { id: first.hash, nonce: 7, reason: "damaged" }
    sender.store.inFlight = Effect.suspend(() => writes.length > 0 ? Effect.succeedNone : Effect.fail(unreadable))
    const findHoldAfter = (ms) => Effect.andThen(TestClock.adjust(ms), findHold(storedPending(sender)))
    yield* findHoldAfter(0)
    yield* findHoldAfter(60_000)
    facts.pendingNonce = 7
    const hold = { _tag: "StoredTransactionUnreadable", ...unreadable, resumesAt: day + 60_000 }
    expect(yield* findHoldAfter(day - 1)).toEqual(hold)
    facts.block = blockAt(101)
    expect(yield* findHoldAfter(1)).toBeUndefined()
    expect(writes).toEqual([["settleOutgoing", first.hash, "abandoned"]])
  }))
