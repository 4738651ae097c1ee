/**
 * Samples the blocks from which `lignum price` measures a rollup's traffic. Like that of `configure`, the sample spans
 * a day if it can, because the newest minutes could be a night's lull.
 */
import { Effect, Stream } from "effect"
import type { LedgerSource, LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import { BlockNumber } from "../../domain/Amount.ts"
import type { Header } from "../../domain/Block.ts"
import { day } from "../../domain/SpanText.ts"

const minBlocks = 16
const maxBlocks = 4_096
const minSpan = 3_600_000

export interface SampleOptions {
  /** The block of L1's newest checkpoint. */
  readonly checkpointed: number
  /** The planned block time, in milliseconds. */
  readonly blockTime: number
  readonly hasBatches: boolean
}

/**
 * Whether a sample has under 16 blocks, or has under 4,096 and spans less than an hour. `blockTime` is in milliseconds.
 */
export const isSmallSample = (blocks: number, blockTime: number): boolean => {
  return blocks < minBlocks || (blocks < maxBlocks && blocks * blockTime < minSpan)
}

/**
 * Fetches a day's headers up to the newest checkpoint, within `minBlocks` and `maxBlocks`, or only `minBlocks` if that
 * fails or takes 30 seconds. If there are fewer than `minBlocks`, adds the newer headers that the ledger has. Omits
 * batch 1 unless it is the only one. Waits for the first block.
 */
export const sampleHeaders = Effect.fnUntraced(function*(
  ledger: LedgerSource["Service"],
  { blockTime, checkpointed, hasBatches }: SampleOptions
): Effect.fn.Return<ReadonlyArray<Header>, LedgerUnavailable> {
  const oldest = (yield* ledger.genesis).number + 1
  const last = Math.max(oldest, checkpointed)
  const newest = (count: number): Effect.Effect<ReadonlyArray<Header>, LedgerUnavailable> => {
    const first = Math.max(oldest, last - count + 1)
    return Stream.runCollect(Stream.take(ledger.blocks(BlockNumber.make(first)), last - first + 1))
  }
  const wanted = Math.min(Math.max(Math.ceil(day / blockTime), minBlocks), maxBlocks)
  // A ledger may have pruned its old blocks.
  const certain = yield* newest(wanted).pipe(Effect.timeout("30 seconds"), Effect.catch(() => newest(minBlocks)))

  // No ledger says where its blocks end, so this takes those that arrive at once.
  const later = ledger.blocks(BlockNumber.make(last + 1)).pipe(
    Stream.take(wanted),
    Stream.interruptWhen(Effect.sleep("3 seconds"))
  )
  const all = certain.length >= minBlocks ? certain : [...certain, ...yield* Stream.runCollect(later)]
  // A rollup starts in the middle of its first batch's period.
  return hasBatches && all.length > 1 ? all.filter(({ number }) => number > 1) : all
})
