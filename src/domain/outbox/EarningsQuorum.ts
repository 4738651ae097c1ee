/**
 * Decides which earnings two providers confirm, and when to ask them (ND-3). Pure. Times are in milliseconds.
 *
 * Only finalized blocks are read, so no reorganisation changes a period. The credits come from the vault's events,
 * so no claim changes them either.
 */
import { type Cost, day } from "./Budget.ts"
import { type Budgets, type Earning, type Earnings, netSpent } from "./NetBudget.ts"

/** L1 blocks, both ends included. */
export interface BlockRange {
  readonly from: number
  readonly to: number
}

/** An account's credits in a range of blocks. `at` is the time of the first block. */
export interface Period extends BlockRange, Earning {}

export interface Periods {
  /** Blocks before this one are too old to count. */
  readonly oldest: number
  /** Oldest first. There may be gaps between them. */
  readonly periods: ReadonlyArray<Period>
}

/**
 * The maximum length of a period, in L1 blocks. Its credits expire with its first block, so at most 20 minutes early on
 * Ethereum.
 */
const longestPeriod = 100

/**
 * The maximum number of blocks to read: a day of one-second blocks. It bounds the requests, even if the blocks' times
 * are wrong.
 */
const maxBlocks = 86_400

/** The newest block that two providers call finalized. One liar cannot raise it. */
export const agreedFinalized = (stated: ReadonlyArray<number>): number | undefined =>
  stated.toSorted((a, b) => b - a)[1]

/**
 * Returns the earning that two providers agree on. Of two such pairs, one has pruned its logs, so the larger amount
 * counts.
 */
export const agreedEarning = (stated: ReadonlyArray<Earning>): Earning | undefined =>
  stated
    .filter((one, i) => stated.some((other, j) => i < j && one.amount === other.amount && one.at === other.at))
    .toSorted((a, b) => Number(b.amount - a.amount))[0]

/**
 * Returns the newest finalized blocks that are not read yet, at most `longestPeriod`. Undefined if none is left to
 * read.
 */
export const nextRange = ({ oldest, periods }: Periods, finalized: number): BlockRange | undefined => {
  let to = finalized
  let first = Math.max(oldest, finalized - maxBlocks + 1)
  for (const period of periods.toReversed()) {
    if (period.to < to) {
      first = Math.max(first, period.to + 1)
      break
    }
    to = Math.min(to, period.from - 1)
  }
  return to < first ? undefined : { from: Math.max(first, to - longestPeriod + 1), to }
}

/** Adds a period, and drops those that are a day old. */
export const withPeriod = ({ oldest, periods }: Periods, period: Period, now: number): Periods => {
  const all = [...periods, period].sort((a, b) => a.from - b.from)
  const expired = all.findLastIndex(({ at }) => now - at >= day)
  return expired < 0 ? { oldest, periods: all } : { oldest: all[expired]!.to + 1, periods: all.slice(expired + 1) }
}

/** The length of an Ethereum epoch, in which it finalizes once. */
const epoch = 32 * 12_000

/** The time between two questions while a transaction waits for the answer. */
const whileHeld = 2 * 60_000

export interface BudgetFacts {
  readonly now: number
  readonly spendings: ReadonlyArray<Cost>
  readonly earnings: Earnings
  /** The most that the next transaction can cost. */
  readonly needed: bigint
  /** When the providers were last asked. */
  readonly askedAt: number | undefined
}

/** Whether to ask the providers now. They count requests, so a node with half of its budget left asks nothing. */
export const isConfirmationDue = ({ dailyBudget }: Budgets, facts: BudgetFacts): boolean => {
  const { askedAt = -Infinity, earnings, needed, now, spendings } = facts
  const spent = netSpent(spendings, earnings, now)
  if (spent === 0n || needed > dailyBudget || 2n * (spent + needed) <= dailyBudget) return false
  const waited = Math.abs(now - askedAt)
  if (spent + needed <= dailyBudget) return waited >= epoch
  return waited >= whileHeld || spendings.some(({ at }) => at > askedAt && at <= now)
}
