/**
 * How long a final block is meant to wait for its settlement, and when that wait becomes an alarm. Times are in
 * milliseconds.
 *
 * A team may state the wait as `settleWithin`. Otherwise the first block of an update waits for the update's other
 * blocks and for their checkpoint, and the contracts then allow the provers `targetLag`.
 *
 * Example: updates and checkpoints have 16 batches of a minute, and `targetLag` is 30 minutes. The planned wait is
 * 46 minutes, and a block is overdue after 92.
 */
import { Duration } from "effect"
import { patienceFor } from "../fees/MarketSizing.ts"
import { worstShape } from "../fees/ReceiptGas.ts"

export interface WaitTerms {
  readonly settleWithin?: Duration.Duration | undefined
  readonly blockTime: Duration.Duration
  readonly checkpointInterval: number
  readonly blocksPerUpdate: number
  /** `targetLag` is in seconds, as in the contracts. */
  readonly parameters: { readonly targetLag: number }
}

/** Returns the planned milliseconds from a final block to its settlement: `settleWithin`, or else a derived time. */
export const plannedWait = (terms: WaitTerms): number => {
  const { blocksPerUpdate, blockTime, checkpointInterval, parameters, settleWithin } = terms
  if (settleWithin !== undefined) return Duration.toMillis(settleWithin)
  const blocks = blocksPerUpdate + worstShape(blocksPerUpdate, checkpointInterval).headers
  const usual = blocks * Duration.toMillis(blockTime) + 1_000 * parameters.targetLag
  // The last blocks before a pause also wait for the refund of a small update, which must not raise the alarm.
  return Math.max(usual, (usual + patienceFor(blocksPerUpdate, Duration.toMillis(blockTime))) / 2)
}

/**
 * Whether a block is overdue: after twice the planned wait, and until it is back at 1.5 times.
 * The wait rises between two updates even while provers catch up.
 */
export const isOverdue = (wait: number, planned: number, wasOverdue: boolean = false): boolean => {
  return wait > (wasOverdue ? 1.5 : 2) * planned
}
