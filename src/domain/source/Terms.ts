/**
 * The terms of a source's batches, and their changes. No contract enforces them: they hold because a quorum of
 * validators computes its headers from the same list.
 *
 * The list only grows, so of two lists the longer one is the newer one. A batch has the terms of the last change that
 * starts at or before it. So a change can also take back an earlier one:
 *
 *     from batch 100: 5 wei     The batches 100 to 199 cost 5 wei.
 *     from batch 900: 7 wei     This never takes effect.
 *     from batch 200: 2 wei     All later batches cost 2 wei.
 */
import { Duration, Schema, Struct } from "effect"
import { ProverGas, ProverPrice } from "../Amount.ts"
import { AmountWithUnit } from "../Ether.ts"
import { highestPrice, PriceRule, usualRule } from "../fees/ProverPrice.ts"
import { FiniteDuration } from "../FiniteDuration.ts"
import type { BatchRules } from "./Batch.ts"
import { GasSchedule, isSameSchedule } from "./Surcharge.ts"

/** A price in wei for one unit of gas, at most `highestPrice`. */
export const Price = AmountWithUnit.check(
  Schema.makeFilter((wei: bigint) => wei <= highestPrice || "a price for one unit of gas, below 18 ETH")
)

/** The price limits, batch size and gas schedule that apply from the batch `fromBatch` on. */
export const TermChange = Schema.Struct({
  fromBatch: Schema.Int.check(Schema.isGreaterThanOrEqualTo(1)),
  floor: Price,
  /** Without it, the price has no limit. */
  ceiling: Schema.optionalKey(Price),
  blockGas: Schema.Int.check(Schema.isGreaterThanOrEqualTo(2)),
  blockTime: FiniteDuration.check(
    Schema.makeFilter((time: Duration.Duration) => Duration.toMillis(time) >= 1 || "at least a millisecond")
  ),
  /** Without it, prover gas is execution gas. */
  schedule: Schema.optionalKey(GasSchedule)
}).check(
  Schema.makeFilter(({ ceiling, floor }) => (ceiling ?? floor) >= floor || "a `ceiling` that is not below the `floor`")
)
export type TermChange = typeof TermChange.Type

export const maxTermChanges = 2_048

export const TermChanges = Schema.Array(TermChange).check(Schema.isMaxLength(maxTermChanges))
export type TermChanges = typeof TermChanges.Type

/** A rollup's values with the rules that it was deployed with, which `join.json` keeps in `source`. */
export const firstRulesOf = <Rules extends BatchRules>(join: {
  readonly rollup: Rules
  readonly source?: Pick<BatchRules, "carryOverflow" | "schedule"> | undefined
}): Rules & BatchRules => ({
  ...join.rollup,
  ...join.source?.carryOverflow && { carryOverflow: true },
  schedule: join.source?.schedule
})

/**
 * Returns the terms that apply to a batch.
 *
 * @param first the rules that the rollup was deployed with
 */
export const termsAt = (first: BatchRules, changes: TermChanges, batch: number): TermChange =>
  changes.findLast(({ fromBatch }) => fromBatch <= batch) ?? {
    fromBatch: 1,
    ...Struct.pick(first.price, ["floor", "ceiling"]),
    blockGas: Number(first.blockGas),
    blockTime: first.blockTime,
    ...first.schedule && { schedule: first.schedule }
  }

/** The changes that no later one has taken back. */
export const standingChanges = (changes: TermChanges): TermChanges =>
  changes.filter((change) => changes.findLast(({ fromBatch }) => fromBatch <= change.fromBatch) === change)

/** Returns the rules for a batch: the deployed ones, overridden by the last change that starts at or before it. */
export const rulesAt = <Rules extends BatchRules>(first: Rules, changes: TermChanges, batch: number): Rules => {
  const change = changes.findLast(({ fromBatch }) => fromBatch <= batch)
  if (change === undefined) return first
  const blockGas = ProverGas.make(BigInt(change.blockGas))
  // The pace only weighs the backlog, which never counts for a source.
  const pace = { blockTime: 0n, targetLag: 1n }
  const price = new PriceRule({
    ...usualRule(ProverPrice.make(change.floor), blockGas, pace, false),
    ...Struct.pick(first.price, ["demand"]),
    ...change.ceiling !== undefined && { ceiling: ProverPrice.make(change.ceiling) }
  })
  return { ...first, price, blockGas, blockTime: change.blockTime, schedule: change.schedule }
}

/** Whether two changes set the same prices, batch size and schedule, whichever batch they start from. */
const haveSameValues = (one: TermChange, other: TermChange): boolean =>
  one.floor === other.floor && one.ceiling === other.ceiling &&
  one.blockGas === other.blockGas && Duration.equals(one.blockTime, other.blockTime) &&
  isSameSchedule(one.schedule, other.schedule)

/** Whether a list is another one, or has grown from it. */
export const startsWith = (list: TermChanges, start: TermChanges): boolean =>
  start.every((change, i) => list[i]?.fromBatch === change.fromBatch && haveSameValues(list[i], change))

/** The first batch for which two lists give different terms. */
export const firstDifference = (first: BatchRules, one: TermChanges, other: TermChanges): number | undefined =>
  [...one, ...other].map(({ fromBatch }) => fromBatch).toSorted((a, b) => a - b)
    .find((batch) => !haveSameValues(termsAt(first, one, batch), termsAt(first, other, batch)))

/** The longest list that so many of the lists start with. */
export const sharedBy = (count: number, lists: ReadonlyArray<TermChanges>): TermChanges =>
  lists.toSorted((one, other) => other.length - one.length)
    .find((list) => lists.filter((each) => startsWith(each, list)).length >= count) ?? []

/** How a validator's list differs from the team's. */
export interface Mismatch {
  readonly batch: number
  /** Whether the validator lacks a change. Otherwise it has all of the team's, and more. */
  readonly lacks: boolean
  /** Words that follow the validator's name. */
  readonly text: string
}

/** Describes the first batch for which a validator's terms differ from the team's. Undefined if none does. */
export const mismatchOf = (first: BatchRules, team: TermChanges, validator: TermChanges): Mismatch | undefined => {
  const batch = firstDifference(first, team, validator)
  if (batch === undefined) return undefined
  if (startsWith(validator, team)) {
    return { batch, lacks: false, text: `has a change of terms from batch ${batch} on, which this terms.json lacks` }
  }
  const what = startsWith(team, validator) ? "lacks the change of terms" : "has other terms than this terms.json"
  return { batch, lacks: true, text: `${what} from batch ${batch} on` }
}
