/**
 * Limits the gas that the account spends in a day, and pauses a kind of transaction that L1 keeps reverting (ND-3).
 * Pure.
 *
 * One transaction is pending at a time, and its worst price is checked before it is signed. So what was spent, and
 * the worst price of the next one, are all that the account can lose.
 */
import { Schema } from "effect"
import type { Hold } from "./OutboxActivity.ts"
import type { GasMarket } from "./GasPolicy.ts"
import { OutgoingKind } from "./Outgoing.ts"
import { pauseEnd } from "./Reverts.ts"

/** How a nonce that this node signed for was used. */
export const Outcome = Schema.Literals([
  /** L1 did what the transaction asks for. */
  "done",
  /** L1 reverted the transaction and kept its gas. */
  "reverted",
  /** The empty transaction that undoes it was included. */
  "undone",
  /** L1 included a transaction that another holder of the key sent. */
  "foreign"
])
export type Outcome = typeof Outcome.Type

/** L1's charge for a nonce. */
export class Spending extends Schema.Class<Spending>("lignum/Spending")({
  nonce: Schema.Int,
  kind: OutgoingKind,
  outcome: Outcome,
  /** In wei. */
  cost: Schema.BigIntFromString,
  /** When the node knew, in milliseconds since 1970. */
  at: Schema.Int
}) {}

export const day = 24 * 60 * 60 * 1_000

/** An amount in wei that counts against the budget from a time on. */
export type Cost = Pick<Spending, "cost" | "at">

/**
 * Returns the cost that counts against the budget: what a receipt says, but at least a quarter of the worst cost of
 * anything signed with the nonce. So a provider that invents receipts cannot make the budget more than four times as
 * large. A fair price is seldom less than that.
 *
 * If the provider says that the call was never executed, half counts, because no event of the contracts can confirm
 * that.
 */
export const countedCost = (outcome: Outcome, paid: bigint, worst: bigint): bigint => {
  const least = outcome === "done" || outcome === "reverted" ? worst / 4n : worst / 2n
  return paid > least ? paid : least
}

/** Returns the total cost of the spendings, in wei. */
const sum = (spendings: ReadonlyArray<Cost>): bigint => spendings.reduce((total, { cost }) => total + cost, 0n)

type BudgetSpent = Extract<Hold, { readonly _tag: "BudgetSpent" }>

/**
 * Why a transaction does not fit into the budget; `undefined` if it does.
 *
 * @param spendings those of the last day at least
 * @param needed the most that the transaction can cost
 */
export const overBudget = (
  budget: bigint,
  spendings: ReadonlyArray<Cost>,
  needed: bigint,
  now: number
): BudgetSpent | undefined => {
  // An entry more than a day ahead was written while the machine's clock was wrong.
  const counting = spendings.filter(({ at }) => Math.abs(now - at) < day).toSorted((a, b) => a.at - b.at)
  const spent = sum(counting)
  if (spent + needed <= budget) return undefined
  // The oldest costs leave the budget first.
  let left = spent
  const leaving = counting.find(({ cost }) => (left -= cost) + needed <= budget)
  return { _tag: "BudgetSpent", budget, spent, needed, resumesAt: leaving === undefined ? null : leaving.at + day }
}

/**
 * Returns the back-off of a kind of transaction after reverts in a row, if one is on. Lost races count, too: each one
 * costs gas.
 *
 * @param spendings with all reverts since the last success, also those that are older than a day
 * @param retriedAt when the operator last ended the pauses
 */
export const revertBackoff = (
  kind: OutgoingKind,
  spendings: ReadonlyArray<Spending>,
  now: number,
  retriedAt: number = -1
): Hold | undefined => {
  const own = spendings.filter((spending) =>
    spending.kind === kind && (spending.outcome === "done" || spending.outcome === "reverted")
  )
    .toSorted((a, b) => b.nonce - a.nonce)
  const done = own.findIndex(({ outcome }) => outcome === "done")
  const reverts = done < 0 ? own.length : done
  if (reverts === 0 || own[0]!.at <= retriedAt) return undefined
  const resumesAt = pauseEnd(reverts, own[0]!.at, now, day)
  return resumesAt === undefined ? undefined : { _tag: "RepeatedReverts", kind, reverts, resumesAt }
}

/** The number of updates below which a balance is low. */
export const lowBalanceUpdateCount = 20

/** Estimated gas of an update, until L1 shows one. */
export const usualUpdateGas = 800_000n

/** For how many updates a balance lasts at L1's price of gas. */
export const updatesAt = ({ baseFee, priorityFee }: GasMarket, balance: bigint, updateGas: bigint): number =>
  Number(balance / (updateGas * (baseFee + priorityFee) || 1n))

/** For how many updates a balance lasts, by what the latest ones cost; `undefined` before the first. */
export const updatesLeft = (balance: bigint, spendings: ReadonlyArray<Spending>): number | undefined => {
  const recent = spendings.filter(({ kind, outcome }) => kind === "update" && outcome === "done").toSorted((a, b) =>
    b.at - a.at
  ).slice(0, 10)
  return recent.length === 0 ? undefined : Number((balance * BigInt(recent.length)) / (sum(recent) || 1n))
}
