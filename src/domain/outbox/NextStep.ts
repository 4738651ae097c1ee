/**
 * What to do with this node's transactions (ND-3): facts go in, and out comes one step. Pure: no clock, no I/O. The outbox
 * (`prover/roles/Outbox.ts`) reads the facts and does the step.
 *
 * A transaction is on its way from its signature until L1 has used its nonce, and meanwhile nothing else is signed with another one. So
 * an L1 provider that withholds what this node signs holds one transaction at a time.
 */
import { Result } from "effect"
import {
  type Fees,
  type GasMarket,
  type GasPolicy,
  offer,
  type PriceBound,
  priceLimit,
  replacementOffer,
  stopLoss,
  type TooDear,
  withTipLimit,
  worthLimit
} from "./GasPolicy.ts"
import type { TransactionHash } from "../Hash.ts"
import type { Hold, OutboxActivity } from "./Activity.ts"
import { countedCost, day, gasLimit, type Outcome, overBudget, restOf, type Spending } from "./Budget.ts"
import type { Outgoing, OutgoingKind } from "./Outgoing.ts"

/** The operator's settings for the account. */
export interface OutboxPolicy extends GasPolicy {
  /** The most that a transaction gives to block builders, in wei per gas. */
  readonly maxPriorityFeePerGas: bigint
  /** The most wei that L1 may take for gas in 24 hours. */
  readonly dailyBudget: bigint
  /** Milliseconds after which a transaction that L1 does not include is replaced at a higher fee. */
  readonly replaceAfter: number
  /** A transaction is final once its receipt is so many L1 blocks deep; 1 is the newest block. */
  readonly confirmations: number
}

/** The account and its surroundings, as of now. */
export interface AccountFacts {
  /** Milliseconds since 1970. */
  readonly now: number
  /** L1's newest block. */
  readonly block: { readonly number: number; readonly timestamp: bigint }
  /** The next nonce by the newest block. */
  readonly nextNonce: number
  /** The next nonce after all pending transactions of the account. */
  readonly pendingNonce: number
  readonly market: GasMarket
  readonly balance: bigint
  /** Those of the last day at least. */
  readonly spendings: ReadonlyArray<Spending>
}

/** L1's view of the pending transaction. */
export interface FlightFacts {
  readonly outgoing: Outgoing
  /** The fees of its newest variant, and its highest possible cost. */
  readonly fees: Fees
  readonly worst: bigint
  /** Since when this process has seen its newest variant in the same place: its nonce free, used, or not reached. */
  readonly since: number
  /** How L1 included one of its variants. */
  readonly included: { readonly block: number; readonly succeeded: boolean; readonly cost: bigint; readonly cancels: boolean } | undefined
  /** The block with another transaction that this account's key signed with its nonce. */
  readonly foreignIn: number | undefined
  /** The newest of its variants that waits at L1. */
  readonly waiting: TransactionHash | undefined
  /** The gas that its call would use now, or why L1 would refuse it. */
  readonly call: Result.Result<bigint, string>
  /** L1's reason for refusing the newest variant, if it has just done so. */
  readonly refused: string | undefined
}

export type Step =
  | { readonly _tag: "Wait"; readonly activity: OutboxActivity }
  /** Send the newest variant, for the first time or again. `activity` holds if L1 takes it. */
  | { readonly _tag: "Send"; readonly activity: OutboxActivity }
  /** Sign the call once more, or an empty transaction that undoes it, with the same nonce. */
  | { readonly _tag: "Sign"; readonly undo: boolean; readonly gas: bigint; readonly fees: Fees; readonly because: string }
  | { readonly _tag: "Conclude"; readonly outcome: Outcome; readonly cost: bigint }

/** The gas of an empty transaction. */
export const emptyGas = 21_000n

/** The highest price of gas for a transaction. */
const limitOf = (policy: GasPolicy, kind: OutgoingKind, worth: bigint | null, gas: bigint, overdue: boolean): PriceBound =>
  worth === null ? stopLoss(policy.maxFeePerGas) : kind === "update" ? priceLimit(policy, worth, gas, overdue) : worthLimit(policy, worth, gas)

const failureOf = <E>(result: Result.Result<unknown, E>): E | undefined => Result.isFailure(result) ? result.failure : undefined

const tooDear = (dear: TooDear): Hold => ({ _tag: "GasTooDear", ...dear })

/** Whether the operator's budget and the account's balance allow for a transaction. */
const affordable = (policy: OutboxPolicy, { balance, now, spendings }: AccountFacts, gas: bigint, fees: Fees): Result.Result<Fees, Hold> => {
  const needed = gas * fees.maxFeePerGas
  const hold = overBudget(policy.dailyBudget, spendings, needed, now) ??
    (balance < needed ? { _tag: "AccountEmpty", balance, needed } as const : undefined)
  return hold === undefined ? Result.succeed(fees) : Result.fail(hold)
}

/** Why no transaction of a kind is signed now, at any price. */
const holdOf = ({ nextNonce, now, pendingNonce, spendings }: AccountFacts, kind: OutgoingKind): Hold | undefined =>
  pendingNonce > nextNonce ? { _tag: "ForeignTransaction", nonce: nextNonce } : restOf(kind, spendings, now)

/**
 * What to offer for a new transaction, or why it is not signed.
 *
 * @param about its kind, the gas that it would use, and what it is worth in wei, if that bounds its price
 * @param overdue whether an update need not pay for itself any more
 */
export const firstOffer = (
  policy: OutboxPolicy,
  facts: AccountFacts,
  { gas, kind, worth }: { readonly kind: OutgoingKind; readonly gas: bigint; readonly worth: bigint | null },
  overdue: boolean
): Result.Result<Fees, Hold> => {
  const hold = holdOf(facts, kind)
  if (hold !== undefined) return Result.fail(hold)
  return offer(withTipLimit(facts.market, policy.maxPriorityFeePerGas), limitOf(policy, kind, worth, gas, overdue)).pipe(
    Result.mapError(tooDear),
    Result.flatMap((fees) => affordable(policy, facts, gasLimit(gas), fees))
  )
}

/** The next step for the pending transaction, or for one that a reorganisation removed. */
export const nextStep = (policy: OutboxPolicy, facts: AccountFacts, flight: FlightFacts, overdue: boolean): Step => {
  const { block, market, nextNonce, now, pendingNonce } = facts
  const { call, fees, foreignIn, included, outgoing, refused, since, waiting, worst } = flight
  const { cancelled, expiresAt, kind, newest, nonce, subject, worth } = outgoing
  const { confirmations, maxFeePerGas, maxPriorityFeePerGas, replaceAfter } = policy
  const depthOf = (number: number) => block.number - number + 1
  const wait = (held: Hold | null = null) => ({ _tag: "Wait", activity: { _tag: "Waiting", subject, undone: cancelled, held } }) as const

  if (included !== undefined) {
    const depth = depthOf(included.block)
    if (depth < confirmations) return { _tag: "Wait", activity: { _tag: "Confirming", subject, depth, confirmations } }
    const outcome = included.cancels ? "undone" : included.succeeded ? "done" : "reverted"
    return { _tag: "Conclude", outcome, cost: countedCost(included.cost, worst) }
  }
  if (nextNonce > nonce) {
    if (foreignIn !== undefined)
      return depthOf(foreignIn) < confirmations ? wait({ _tag: "ForeignTransaction", nonce }) : { _tag: "Conclude", outcome: "foreign", cost: 0n }
    // One provider's word. The transaction may be valid for ever: it counts as spent, and the node goes on once a day.
    const resumesAt = since + day
    return now < resumesAt ? wait({ _tag: "NonceUnexplained", nonce, resumesAt }) : { _tag: "Conclude", outcome: "foreign", cost: worst }
  }

  const empty = (because: string): Step => {
    const limit = stopLoss(maxFeePerGas)
    // Where L1 has nothing to outbid, the price of the moment will do.
    const raised = waiting === undefined && !cancelled
      ? offer(withTipLimit(market, maxPriorityFeePerGas), limit)
      : replacementOffer(fees, market, limit, maxPriorityFeePerGas)
    return Result.isSuccess(raised) ? { _tag: "Sign", undo: true, gas: emptyGas, fees: raised.success, because } : wait(tooDear(raised.failure))
  }
  const replace = (): Step => {
    const because = "L1 did not include it for less"
    if (cancelled || Result.isFailure(call)) return empty(because)
    const gas = gasLimit(call.success)
    const raised = replacementOffer(fees, market, limitOf(policy, kind, worth, call.success, overdue), maxPriorityFeePerGas).pipe(
      Result.mapError(tooDear),
      Result.flatMap((dearer) => affordable(policy, facts, gas, dearer))
    )
    if (Result.isSuccess(raised)) return { _tag: "Sign", undo: false, gas, fees: raised.success, because }
    // It would keep updates waiting until gas is as cheap again as it was.
    return raised.failure._tag === "GasTooDear" && (kind === "claim" || kind === "flag") ? empty("gas has become too dear for it") : wait(raised.failure)
  }

  const waited = now - since >= replaceAfter
  if (nextNonce < nonce) {
    // Empty transactions up to its nonce could cost anything, where a provider named the nonce. It stays valid, and so counts as spent.
    return waited && pendingNonce === nextNonce ? { _tag: "Conclude", outcome: "foreign", cost: worst } : wait({ _tag: "NonceMissing", nonce: nextNonce })
  }
  // Another program's transaction has this nonce. The node never replaces it.
  if (waiting === undefined && pendingNonce > nextNonce) return wait({ _tag: "ForeignTransaction", nonce })
  const useless = cancelled ? undefined : expiresAt !== null && block.timestamp > expiresAt ? `its time ran out at ${expiresAt}` : failureOf(call)
  if (useless !== undefined) {
    // Nothing will include it soon, and where L1 is replacing blocks it may be of use again.
    return waiting === undefined && !waited ? wait({ _tag: "TransactionRefused", reason: useless }) : empty(useless)
  }
  const late = waited ? replace() : wait()
  if (waiting === newest.hash || late._tag !== "Wait") return late
  // It was never sent, or L1 lost it.
  if (refused === undefined) return { _tag: "Send", activity: late.activity }
  if (waiting !== undefined || market.baseFee > fees.maxFeePerGas) return replace()
  return wait(facts.balance < worst ? { _tag: "AccountEmpty", balance: facts.balance, needed: worst } : { _tag: "TransactionRefused", reason: refused })
}
