/**
 * Separates the fixed time of a batch's proof from the time of its gas. Times are in milliseconds.
 *
 * Example: a batch of 1 million gas takes 25 seconds, and one of 16 million takes 100. So a worker proves 200,000 gas
 * in a second, and each batch takes 20 seconds more.
 */
import { Array, Order } from "effect"
import type { ProofSpeed } from "./Sizing.ts"

export interface TimedBatch {
  readonly gas: number
  readonly time: number
}

type Timed = Array.NonEmptyReadonlyArray<TimedBatch>

const byGas = Order.mapInput(Order.Number, ({ gas }: TimedBatch) => gas)

/** Returns the batch with the least gas, and the one with the most. */
export const extremesOf = (batches: Timed): readonly [small: TimedBatch, large: TimedBatch] => {
  return [Array.min(batches, byGas), Array.max(batches, byGas)]
}

/** Whether the largest batch has taken so much longer than the smallest that a still larger one would tell no more. */
export const isRateClear = (batches: Timed): boolean => {
  const [small, large] = extremesOf(batches)
  return large.time - small.time >= Math.max(small.time, 3_000)
}

/**
 * Returns the line through the smallest and the largest batch. If their times differ by no more than noise could
 * explain, it returns no rate, and the longest time as the fixed one.
 */
export const fitSpeed = (batches: Timed): Pick<ProofSpeed, "fixedTime"> & { readonly gasPerSecond?: number } => {
  const [small, large] = extremesOf(batches)
  const addedTime = large.time - small.time
  if (large.gas <= 1.5 * small.gas || addedTime < Math.max(small.time / 2, 500)) {
    return { fixedTime: Math.max(...batches.map(({ time }) => time)) }
  }
  // If the time grows faster than the gas, the line would have a negative fixed time.
  const perGas = Math.min(addedTime / (large.gas - small.gas), large.time / large.gas)
  return { fixedTime: large.time - perGas * large.gas, gasPerSecond: Math.max(Math.round(1_000 / perGas), 1) }
}

export interface TimedFinalProof {
  /** The number of proofs that it has taken in. */
  readonly parts: number
  readonly time: number
}

/**
 * Returns the time of a final proof with the most parts. Without merges, that time can grow with each batch of an
 * update. A growth that noise could explain counts as none.
 */
export const fitFinalProof = (proofs: Array.NonEmptyReadonlyArray<TimedFinalProof>, maxParts: number): number => {
  const byParts = Order.mapInput(Order.Number, ({ parts }: TimedFinalProof) => parts)
  const few = Array.min(proofs, byParts)
  const many = Array.max(proofs, byParts)
  const addedTime = many.time - few.time
  if (many.parts === few.parts || addedTime < Math.max(few.time / 4, 1_000)) {
    return Math.max(...proofs.map(({ time }) => time))
  }
  return many.time + Math.max(maxParts - many.parts, 0) * addedTime / (many.parts - few.parts)
}
