/**
 * Whether L1 can follow a rollup's checkpoints.
 */
import { Duration } from "effect"

/** The most checkpoints that a poster sends for one L1 block. Mempools promise an account only 16 places. */
export const checkpointsAtOnce = 8

/** The time between Ethereum's blocks, in milliseconds. */
const slot = 12_000

export interface Pace {
  readonly blockTime: Duration.Duration
  readonly checkpointInterval: number
  /** `settling.maxBlocks` of a rollup with a source, whose poster skips checkpoints. */
  readonly skipsUpTo?: number | undefined
}

/**
 * Says whether L1 keeps up with one registration in each period.
 *
 * @param period the milliseconds of the rollup that one registration can cover
 */
const outlookFor = (period: number): string => {
  const limit = `an L1 block gets at most ${checkpointsAtOnce}`
  if (period * checkpointsAtOnce <= slot) return `L1 falls behind and never catches up: ${limit}`
  // A deposit into the settlement fund can take every other block.
  if (period * checkpointsAtOnce <= 2 * slot) return `L1 may fall behind: ${limit}, and some get none`
  return period < slot ? "Several share an L1 block, which costs gas and settles nothing sooner" : "So L1 keeps up"
}

/** Warns if checkpoints come faster than Ethereum's blocks. Undefined otherwise. */
export const paceWarning = (pace: Pace): { readonly problem: string; readonly cure: string } | undefined => {
  const { checkpointInterval, skipsUpTo } = pace
  const blockTime = Math.max(Duration.toMillis(pace.blockTime), 1)
  const period = blockTime * checkpointInterval
  if (period >= slot) return undefined
  const intervalsAtOnce = Math.max(Math.floor((skipsUpTo ?? 0) / checkpointInterval), 1)
  const skipping = intervalsAtOnce === 1
    ? ""
    : `\`lignum post\` skips checkpoints, up to ${skipsUpTo} blocks at a time (\`settling.maxBlocks\`). `
  return {
    problem: `a checkpoint every ${period / 1_000} s is faster than Ethereum's blocks of ${slot / 1_000} s. ` +
      skipping + outlookFor(period * intervalsAtOnce),
    cure: `For Ethereum, raise \`blockTime\` in rollup.json, or \`checkpointInterval\` to ${
      Math.ceil(slot / blockTime)
    }`
  }
}
