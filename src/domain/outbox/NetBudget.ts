/**
 * Offsets a node's gas by its confirmed earnings, within a limit for all gas (ND-3). Pure. Amounts are in wei, and
 * times in milliseconds since 1970.
 */
import type { Hold, Unconfirmed } from "./OutboxActivity.ts"
import { type Cost, day, overBudget } from "./Budget.ts"

/** Credits that are final, and that two providers state. `at` is no later than their L1 block. */
export interface Earning {
  readonly amount: bigint
  readonly at: number
}

/** What a node knows of its earnings. */
export interface Earnings {
  /** Those of the last day at least, oldest first. */
  readonly confirmed: ReadonlyArray<Earning>
  /** When two providers last answered. Later gas is not offset, because a provider may have been alone since. */
  readonly confirmedAt: number
  /** Why there may be more. */
  readonly unconfirmed?: Unconfirmed | undefined
}

export interface Budgets {
  /** For the gas of 24 hours less the confirmed earnings of those hours. */
  readonly dailyBudget: bigint
  /** For all gas of 24 hours. Default: five times `dailyBudget`. */
  readonly grossDailyBudget?: bigint | undefined
}

/** Returns the limit for all gas of 24 hours in wei: `grossDailyBudget`, or else five times `dailyBudget`. */
export const grossBudgetOf = (budgets: Budgets): bigint => budgets.grossDailyBudget ?? 5n * budgets.dailyBudget

/** The sums of 24 hours. */
interface Totals {
  spent: bigint
  /** The part of `spent` that earnings can offset. */
  confirmed: bigint
  earned: bigint
}

/** Whether a time is within a day of now. An entry more than a day ahead was written while a clock was wrong. */
const isWithinDay = (at: number, now: number): boolean => Math.abs(now - at) < day

/**
 * Sums the last 24 hours' gas costs, the part of them that earnings may offset, and the confirmed earnings, which count
 * as 0 if that part is 0.
 */
const totalsOf = (spendings: ReadonlyArray<Cost>, { confirmed, confirmedAt }: Earnings, now: number): Totals => {
  const totals = { spent: 0n, confirmed: 0n, earned: 0n }
  for (const { at, cost } of spendings) {
    if (!isWithinDay(at, now)) continue
    totals.spent += cost
    if (at <= confirmedAt) totals.confirmed += cost
  }
  if (totals.confirmed === 0n) return totals
  for (const { amount, at } of confirmed) if (isWithinDay(at, now)) totals.earned += amount
  return totals
}

/** Returns the wei of gas that earnings offset: the earnings, capped at the spending up to their last confirmation. */
const offsetOf = ({ earned, confirmed }: Totals): bigint => earned < confirmed ? earned : confirmed

/** The gas of the last 24 hours that earnings do not offset. */
export const netSpent = (spendings: ReadonlyArray<Cost>, earnings: Earnings, now: number): bigint => {
  const totals = totalsOf(spendings, earnings, now)
  return totals.spent - offsetOf(totals)
}

/** When the totals fit at the latest, if nothing more is earned. Old earnings leave the 24 hours with old costs. */
const fitsAt = (
  fits: (totals: Totals) => boolean,
  spendings: ReadonlyArray<Cost>,
  earnings: Earnings,
  now: number
): number | null => {
  const left = totalsOf(spendings, earnings, now)
  const earned = earnings.confirmed.filter(({ at }) => isWithinDay(at, now))
  let gone = 0
  for (const { at, cost } of spendings.filter(({ at }) => isWithinDay(at, now)).sort((a, b) => a.at - b.at)) {
    left.spent -= cost
    if (at <= earnings.confirmedAt) left.confirmed -= cost
    while (left.earned > 0n && earned[gone]!.at <= at) left.earned -= earned[gone++]!.amount
    if (fits(left)) return at + day
  }
  return null
}

type BudgetSpent = Extract<Hold, { readonly _tag: "BudgetSpent" }>

/**
 * Why a transaction does not fit into the two budgets; `undefined` if it does.
 *
 * @param earnings undefined for a sender that earns nothing
 * @param needed the most that the transaction can cost
 */
export const overBudgets = (
  budgets: Budgets,
  spendings: ReadonlyArray<Cost>,
  earnings: Earnings | undefined,
  needed: bigint,
  now: number
): BudgetSpent | undefined => {
  const net = budgets.dailyBudget
  const gross = grossBudgetOf(budgets)
  if (earnings === undefined) return overBudget(net < gross ? net : gross, spendings, needed, now)
  const fitsGross = ({ spent }: Totals): boolean => spent + needed <= gross
  const fitsNet = (totals: Totals): boolean => totals.spent - offsetOf(totals) + needed <= net
  const fits = (totals: Totals): boolean => fitsGross(totals) && fitsNet(totals)
  const totals = totalsOf(spendings, earnings, now)
  if (fits(totals)) return undefined
  const resumesAt = fitsAt(fits, spendings, earnings, now)
  const hold = { _tag: "BudgetSpent", spent: totals.spent, needed, resumesAt } as const
  const neverFits = needed > net
  if (!fitsGross(totals) && !neverFits) return { ...hold, budget: gross, isGross: true }
  const offset = offsetOf(totals)
  const { unconfirmed } = earnings
  return {
    ...hold,
    budget: net,
    ...(offset === 0n ? {} : { offset }),
    ...(unconfirmed === undefined || neverFits ? {} : { unconfirmed })
  }
}
