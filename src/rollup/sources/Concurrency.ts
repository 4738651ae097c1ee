/**
 * Says how many requests may overlap. Small answers need many at once to hide the latency of the node, and large ones
 * would fill the memory. No size is known in advance, so recent answers stand for the next.
 *
 * With a limit of 32 MB, answers of 10 MB come three at a time, and one of 100 MB comes alone.
 */
export interface OverlapLimits {
  readonly most: number
  readonly bytes: number
}

export class Overlap {
  width = 1
  readonly #limits: OverlapLimits
  /** The largest recent size. It fades slowly, so that one empty block lets no flood in. */
  #size = 0

  constructor(limits: OverlapLimits) {
    this.#limits = limits
  }

  /**
   * Records a successful answer of `bytes`. Raises the width by one, but not beyond what the limits allow. The width is
   * at least 1.
   */
  succeed(bytes: number): void {
    this.#size = Math.max(bytes, 0.95 * this.#size)
    this.width = Math.max(1, Math.min(this.width + 1, this.#limits.most, Math.floor(this.#limits.bytes / this.#size)))
  }

  /** Resets the width to 1 after a failure, which the load may have caused. */
  fail(): void {
    this.width = 1
  }
}
