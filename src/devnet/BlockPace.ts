/**
 * Decides whether the devnet makes its next block.
 *
 * All provers share one machine. If that is too slow for the block time, a fixed pace gives them a backlog that grows
 * for ever. So the devnet waits for them, which no real rollup would do.
 */
import type { Pace } from "./DevnetConfig.ts"

/** Block numbers. */
export interface Progress {
  readonly newest: number
  /** Undefined until the devnet has read L1. */
  readonly onL1: { readonly settled: number; readonly checkpointed: number } | undefined
}

/**
 * Whether the provers are far behind. They must have a whole update with its checkpoint to work on, because otherwise
 * provers and ledger would wait for each other.
 *
 * @example With updates of 3 blocks and a checkpoint every 2, block 9 waits until the first update is settled.
 */
export const waitsForProvers = ({ blocksPerUpdate, ledger }: Pace, { newest, onL1 }: Progress): boolean => {
  // With a backlog from the start, each prover would begin with its own run, and none would help with the first one.
  if (onL1 === undefined) return newest >= Math.max(blocksPerUpdate, ledger.checkpointInterval)
  const mostUnsettled = 2 * blocksPerUpdate + ledger.checkpointInterval
  return newest - onL1.settled >= mostUnsettled && onL1.checkpointed - onL1.settled >= blocksPerUpdate
}
