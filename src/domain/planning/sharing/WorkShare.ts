/**
 * Tells an operator which part of the work its node can expect, and whether its speed is the reason (ND-5).
 */
import { Schema } from "effect"
import type { Unit } from "../../BatchWords.ts"
import { spanText } from "../../SpanText.ts"

export const WorkShare = Schema.Struct({
  /** Of so many of the latest proven blocks, this node was the first to prove `proved`. */
  blocks: Schema.Int,
  proved: Schema.Int,
  /** Present if the node is no near equal of the fastest prover: the milliseconds that both need for a usual block. */
  slow: Schema.optionalKey(Schema.Struct({ pace: Schema.Finite, fastest: Schema.Finite }))
})
export type WorkShare = typeof WorkShare.Type

/** So many blocks make the figure, and fewer than `leastBlocks` make none. */
const mostBlocks = 100
const leastBlocks = 10

export class ShareCount {
  #latest: ReadonlyArray<boolean> = []

  /** Notes a block's first proof. */
  proven(isOwn: boolean): void {
    this.#latest = [...this.#latest, isOwn].slice(-mostBlocks)
  }

  /** How many of up to 100 latest blocks this node proved first. Undefined until 10 blocks are proven. */
  get counts(): Pick<WorkShare, "blocks" | "proved"> | undefined {
    const blocks = this.#latest.length
    return blocks < leastBlocks ? undefined : { blocks, proved: this.#latest.filter(Boolean).length }
  }
}

/**
 * Returns the pace of a prover that is clearly faster than this node. If none is known, it returns 0 while the node has
 * proven none of the latest blocks first, and otherwise undefined.
 *
 * @param keepsUp whether it has proven an even part of the waiting blocks, which decides until there is a `share`.
 * Without that, new buyers would all wait for each other.
 */
export const fasterPace = (share: WorkShare | undefined, keepsUp: boolean): number | undefined =>
  share?.slow?.fastest ?? ((share === undefined ? keepsUp : share.proved > 0) ? undefined : 0)

/** Tells the operator which percentage of the blocks to expect, from the node's part of the latest ones. */
export const explainShare = ({ blocks, proved }: WorkShare, unit: Unit): string =>
  `expect about ${
    Math.round(100 * proved / blocks)
  } % of the ${unit.many}: this node proved ${proved} of the last ${blocks}`

/** The pace of a node that is always overtaken is only a guess. */
export const explainSlowness = ({ fastest, pace }: NonNullable<WorkShare["slow"]>, unit: Unit): string =>
  `it seems to need ${spanText(pace)} or more for a ${unit.one}, and the fastest prover ${spanText(fastest)}, ` +
  `so it gets only redundant proofs and ${unit.many} that can wait`
