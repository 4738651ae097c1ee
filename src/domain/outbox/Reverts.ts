/**
 * What every sender learns from its receipts: a wider gas limit, and when to pause (ND-3). Pure.
 *
 * A retry with the same provider's estimate would run out of gas again. So the margin over the estimate triples, and
 * each later success fits it to the gas that was used.
 *
 * Example: a call needs 100,000 gas, and the provider states 65,000. The usual limit of 78,000 runs out, so the retry
 * gets 234,000. After its success, such calls get 150,000, until the estimates are enough again.
 */
import { Schema, Struct } from "effect"
import { TransactionHash } from "../Hash.ts"
import { type Margin, defaultMargin } from "./TransactionSize.ts"

/** What the newest receipt of a kind of transaction has shown. */
const Lesson = Schema.Struct({
  transaction: TransactionHash,
  outOfGas: Schema.Boolean,
  /** The next gas limit, in percent of the estimate. */
  margin: Schema.Int,
  /** Milliseconds since 1970. */
  at: Schema.Int
})

/** By kind of transaction. A kind has no entry while its transactions succeed within their estimates. */
export const GasMargins = Schema.Record(Schema.String, Lesson)
export type GasMargins = typeof GasMargins.Type

/** A transaction that L1 has included. */
export interface Attempt {
  readonly transaction: TransactionHash
  readonly succeeded: boolean
  readonly gasUsed: bigint
  readonly gasLimit: bigint
  /** Whether L1 has shown that it would succeed with more gas. */
  readonly lackedGas?: boolean | undefined
  /** The margin that was wanted for it. */
  readonly margin: number
}

/** The number of reverts in a row after which a kind of transaction pauses. */
export const maxConsecutiveReverts = 3

const widening = 3
/**
 * The maximum gas margin. A call that burns any limit looks like one that needs more, so only the retries before the
 * pause widen it.
 */
const widestMargin = defaultMargin * widening ** (maxConsecutiveReverts - 1)
const recentFor = 60 * 60_000
const firstPause = 10 * 60_000

/**
 * Returns the gas margin for a kind of transaction. A kind without its own borrows the widest margin of those that ran
 * out of gas in the last hour, because a provider that is wrong about one kind is probably wrong about all.
 */
export const marginFor = (lessons: GasMargins, kind: string, now: number): Margin => {
  const own = lessons[kind]
  const recent = Object.values(lessons).filter(({ at, outOfGas }) => outOfGas && Math.abs(now - at) < recentFor)
  const wanted = own?.margin ?? Math.max(defaultMargin, ...recent.map(({ margin }) => margin))
  // Half of the tripled margin is still more than the one that has just run out.
  const least = own !== undefined && recent.includes(own) ? Math.ceil(wanted / 2) : defaultMargin
  return { wanted, least }
}

/**
 * Updates a kind's gas margin from a receipt: wider after it ran out of gas, and narrower after a success.
 *
 * A provider whose estimate was wrong may also fail to show the lack of gas. Then the receipt decides: a revert within
 * the estimate uses 83 % of the limit at most, so 88 % count as all of it, and a repeated revert widens from 50 % on.
 *
 * @param isRepeated whether L1 has also reverted the attempt before this one
 */
export const updateGasMargins = (
  lessons: GasMargins,
  kind: string,
  attempt: Attempt,
  isRepeated: boolean,
  at: number
): GasMargins => {
  const { gasLimit, gasUsed, lackedGas = false, margin, succeeded, transaction } = attempt
  if (lessons[kind]?.transaction === transaction) return lessons
  const used = Number(gasUsed) / Number(gasLimit)
  const outOfGas = !succeeded && (lackedGas || used >= 0.88)
  const widens = outOfGas || (isRepeated && used >= 0.5)
  const withMargin = (next: number): GasMargins => ({ ...lessons, [kind]: { transaction, outOfGas, margin: next, at } })
  if (!succeeded) return withMargin(widens ? Math.min(widening * margin, widestMargin) : margin)
  const needed = margin * used
  if (margin === defaultMargin || needed <= 100) return Struct.omit(lessons, [kind])
  return withMargin(Math.min(Math.ceil(1.5 * needed), margin))
}

/**
 * When the pause after so many reverts in a row ends; `undefined` if none is on. It lasts ten minutes, and every
 * further revert doubles it, but it never exceeds `longest`.
 */
export const pauseEnd = (reverts: number, lastAt: number, now: number, longest: number): number | undefined => {
  const length = Math.min(firstPause * 2 ** (reverts - maxConsecutiveReverts), longest)
  // A time in the future was stored while the clock was ahead, and must not prolong the pause by that much.
  return reverts < maxConsecutiveReverts || Math.abs(now - lastAt) >= length ? undefined : lastAt + length
}

/**
 * Returns the clause that says that a transaction was reverted, or ran out of gas because the provider's estimate was
 * too low.
 */
export const explainRevert = (transaction: string, outOfGas: boolean | undefined): string =>
  `the transaction ${transaction} ` +
  (outOfGas ? "ran out of gas, so the L1 provider's estimate was too low for its gas limit" : "was reverted")
