/**
 * Tracks when an L2 node's newest block came, and how often blocks come. Pure. Times are in milliseconds.
 */
import type { SourceBlock } from "../../domain/source/SourceChain.ts"

export interface SeenHead {
  readonly height: number
  readonly since: number
  /** The mean time between blocks since `first`. Null until a second head was seen. */
  readonly usualGap: number | null
  readonly first: { readonly height: number; readonly since: number }
}

/**
 * Records a poll's head. The first head counts from its timestamp, so that a restart hides no halt. So does a head that
 * went back. Later ones count from the poll, because the node's clock may be wrong.
 */
export const withHead = (
  before: SeenHead | undefined,
  { height, timestamp }: Pick<SourceBlock, "height" | "timestamp">,
  now: number
): SeenHead => {
  if (before?.height === height) return before
  if (before === undefined || height < before.height) {
    return { height, since: Math.min(1_000 * Number(timestamp), now), usualGap: null, first: { height, since: now } }
  }
  const { first } = before
  return { height, since: now, usualGap: (now - first.since) / (height - first.height), first }
}
