/**
 * Estimates how long a block can wait for its proof without delaying its update (OC-3). Times are in milliseconds.
 *
 * Example: an update has 16 blocks, and a block comes every 12 s. When the sixth comes, ten are missing, so the update
 * is full in 120 s. The block can wait for half of that. The other half is for merges, and for blocks that come early.
 */

/** When the node sends an update. */
export interface UpdateRule {
  readonly blocksPerUpdate: number
  /** After so long, it sends one that is not full. */
  readonly patience: number
}

export const eachBlock: UpdateRule = { blocksPerUpdate: 1, patience: 0 }

/** The number of recent gaps between blocks whose median is the typical one. */
const gapSamples = 8

export class SlackEstimator {
  readonly #rule: UpdateRule
  #gaps: ReadonlyArray<number> = []
  #usualGap = 0
  #newestAt: number | undefined

  constructor(rule: UpdateRule = eachBlock) {
    this.#rule = rule
  }

  /** Notes that a block has come. */
  grow(now: number): void {
    if (this.#newestAt !== undefined) this.#gaps = [...this.#gaps, now - this.#newestAt].slice(-gapSamples)
    this.#newestAt = now
    if (this.#gaps.length === gapSamples) this.#usualGap = this.#gaps.toSorted((a, b) => a - b)[gapSamples / 2 - 1]!
  }

  /** Returns the milliseconds for which a block can wait for its proof. */
  slackOf(number: number, { head, tip }: { readonly head: number; readonly tip: number }, now: number): number {
    const { blocksPerUpdate, patience } = this.#rule
    const last = tip + Math.ceil((number - tip) / blocksPerUpdate) * blocksPerUpdate
    const arrivalOf = (block: number): number => (this.#newestAt ?? now) + (block - head) * this.#usualGap
    const sentAt = Math.min(arrivalOf(last), arrivalOf(last - blocksPerUpdate + 1) + patience)
    return Math.max(sentAt - now, 0) / 2
  }
}
