/**
 * Enqueues a role's transaction: checks it, signs it and stores it. Nothing is sent here.
 */
import { Effect, Option, Result } from "effect"
import type { Call } from "../../../chains/l1/L1.ts"
import type { BlockNumber } from "../../../domain/Amount.ts"
import type { Hold } from "../../../domain/outbox/OutboxActivity.ts"
import { type Bid, worstCostOf } from "../../../domain/outbox/Bid.ts"
import { type AccountFacts, firstOffer, type TransactionEstimate } from "../../../domain/outbox/NextStep.ts"
import { Outgoing, Variant } from "../../../domain/outbox/Outgoing.ts"
import { backoffAfterRefusal } from "../../../domain/outbox/CancelledCall.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import type { ExpectedCredit } from "../../store/Store.ts"
import { findInclusion, readAccount, recentAccount } from "./OutboxFacts.ts"
import { awaitSignature, failWithHold, type OutboxContext } from "./OutboxContext.ts"
import { storedPending, findReorgedTransaction } from "./StoredTransactions.ts"

/** An L1 transaction that a role wants to send. */
export interface Intent
  extends Pick<Outgoing, "key" | "subject" | "worth" | "expiresAt">, Pick<TransactionEstimate, "firstPay" | "mustPay">
{
  readonly call: Call
  /** L1's estimate of its gas, if the role has just asked for it. */
  readonly gas?: bigint
  readonly block: BlockNumber | null
  /** The credits that it should bring, for all accounts. */
  readonly expected: ReadonlyArray<Omit<ExpectedCredit, "transaction">>
}

export type NamedWeight = TransactionEstimate & Pick<Intent, "subject">

/**
 * Returns a function that prices a new transaction. If the budget is too tight for the largest one, the providers
 * confirm earnings first.
 */
const makeFeeQuoter = Effect.fnUntraced(
  function*({ earnings, memory, policy }: OutboxContext, facts: AccountFacts, most: TransactionEstimate) {
    const now = yield* uptime
    const bidFor = (weight: TransactionEstimate): Result.Result<Bid, Hold> => {
      const rest = backoffAfterRefusal(memory.refusals.get(weight.kind), weight.gas, now)
      if (rest !== undefined) return Result.fail(rest)
      return firstOffer(policy, { ...facts, earnings: earnings.known }, weight, memory.overdue)
    }
    const bid = bidFor(most)
    if (Result.isSuccess(bid)) yield* earnings.confirm(facts.spendings, worstCostOf(bid.success), false)
    else if (bid.failure._tag === "BudgetSpent" && !bid.failure.isGross) {
      yield* earnings.confirm(facts.spendings, bid.failure.needed, true)
    }
    return bidFor
  }
)

/** Returns a function that prices transactions of at most the weight `most`, from the account's recent state. */
export const bidding = Effect.fnUntraced(function*(sender: OutboxContext, most: TransactionEstimate) {
  return yield* makeFeeQuoter(sender, yield* recentAccount(sender), most)
})

/** Returns the fees and gas limit for a new transaction. Fails with the reason if it must wait. */
const priceTransaction = Effect.fnUntraced(function*(sender: OutboxContext, facts: AccountFacts, weight: NamedWeight) {
  const bid = (yield* makeFeeQuoter(sender, facts, weight))(weight)
  if (Result.isSuccess(bid)) return bid.success
  // The operator must not see an older, higher balance beside this hold.
  if (bid.failure._tag === "AccountEmpty") sender.memory.balanceCheckedAt = undefined
  return yield* failWithHold(sender, weight.subject, bid.failure)
})

/** Fails with `OutboxBusy` if a transaction of this estimate would be held back now. Signs and stores nothing. */
export const checkTransactionFees = Effect.fn("Outbox.weigh")(function*(sender: OutboxContext, weight: NamedWeight) {
  yield* priceTransaction(sender, yield* recentAccount(sender), weight)
})

/** Fails with the hold `AnotherFirst`, because the transaction named `other` must finish before this one. */
const failBehind = (sender: OutboxContext, { subject }: Intent, other: string) =>
  failWithHold(sender, subject, { _tag: "AnotherFirst", subject: other })

/**
 * Fails if the store already has a transaction with the same kind and key. If that one's nonce is used but its call has
 * not succeeded, also abandons it, so that a later offer can pass.
 */
const rejectDuplicate = Effect.fnUntraced(
  function*(sender: OutboxContext, { call, key, subject }: Intent, nextNonce: number) {
    const done = failWithHold(sender, subject, { _tag: "Done" })
    // A transaction that cannot be read and is no longer pending counts as done.
    const same = Option.getOrUndefined(yield* Effect.catch(sender.store.outgoing(call.kind, key), () => done))
    if (same === undefined) return
    if (nextNonce <= same.nonce) return yield* done
    // After a reorganisation, its nonce may be used by another transaction, by its cancellation, or by a run that
    // reverts.
    const included = yield* findInclusion(sender, same)
    if (included === undefined || included.cancels || !included.succeeded)
      yield* sender.store.settleOutgoing(same.id, "abandoned")
    return yield* done
  }
)

/**
 * Prices, signs and stores a transaction for the loop to send. Fails if another is pending, it is a duplicate, L1
 * refuses its call, or a limit holds it back.
 */
export const enqueueTransaction = Effect.fn("Outbox.offer")(function*(sender: OutboxContext, intent: Intent) {
  const { alarms, l1, store } = sender
  const { block, call, expected, expiresAt, firstPay, key, mustPay, subject, worth } = intent
  const { kind } = call

  // 1. One transaction at a time, and each only once.
  const pending = yield* storedPending(sender)
  if (pending !== undefined) return yield* failBehind(sender, intent, pending.subject)
  const recent = yield* recentAccount(sender)
  const removed = yield* findReorgedTransaction(sender, recent.nextNonce)
  if (removed !== undefined) {
    // The loop's next round sends it again.
    sender.memory.lastPoll = undefined
    return yield* failBehind(sender, intent, removed.subject)
  }
  yield* rejectDuplicate(sender, intent, recent.nextNonce)

  // 2. The bid. It is decided on fresh facts, because the operator may just have sent a transaction. Recent facts
  // come first unless the role has just used them, so that an offer which is held back costs no request.
  const estimate = intent.gas ?? (yield* l1.dryRun(call))
  const weight = { kind, subject, worth, mustPay, firstPay, bytes: l1.sizeOf(call), gas: estimate }
  if (intent.gas === undefined) yield* priceTransaction(sender, recent, weight)
  const present = yield* readAccount(sender)
  const { fees, gas } = yield* priceTransaction(sender, present, weight)

  // 3. Sign and store.
  const { hash, nonce, raw } = yield* awaitSignature(sender, subject, l1.sign(call, present.nextNonce, gas, fees))
  const variants = [new Variant({ raw, hash, cancels: false })] as const
  const limits = { worth, expiresAt, ...mustPay === true ? { mustPay } : {}, ...firstPay ? { firstPay } : {} }
  const outgoing = new Outgoing({ kind, key, subject, block, nonce, state: "pending", variants, ...limits })
  if (!(yield* store.putOutgoing(outgoing, expected))) return yield* failBehind(sender, intent, "another transaction")
  yield* alarms.observe("outbox AccountEmpty", undefined)
})
