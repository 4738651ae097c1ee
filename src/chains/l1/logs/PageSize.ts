/**
 * Adapts the number of blocks in a request for logs to the provider's limit.
 *
 * Providers limit the range or the number of logs, and share no error for that. So a reader narrows after any failure.
 * The steps are steep, because free plans allow only ten or five blocks. It then widens by an eighth at a time.
 *
 * Example: behind a limit of five blocks, a reader asks for 2,000, 200, 10 and then 5 blocks.
 */

/** The widths that a reader tries, in blocks. */
export const widths = [2_000, 200, 10, 5, 2, 1] as const

/**
 * Returns the width to try after a request for `blocks` blocks has failed, or undefined if the width cannot be the
 * cause.
 *
 * @param accepted the widest range that the provider has accepted. Up to that width, the step is only one half.
 */
export const narrowerThan = (blocks: number, accepted = 0): number | undefined => {
  const step = widths.find((width) => width < blocks)
  return step && Math.max(step, Math.min(Math.floor(blocks / 2), accepted))
}

/** How many full ranges must succeed before a refused width is tried again: at first, and at most. */
const successesBeforeWidening = { first: 4, most: 32 }

export class PageSize {
  blocks: number
  readonly #widest: number
  /** The last accepted width, while a wider one is being tried. */
  #proven: number | undefined
  #widestAccepted = 0
  #accepted = 0
  #acceptedBeforeTrying = 1

  constructor(widest: number = widths[0]) {
    this.#widest = widest
    this.blocks = widest
  }

  /**
   * Records a successful request for `blocks` blocks, and may try a wider range next.
   *
   * @param mayWiden whether a wider range would have saved a request
   */
  accept(blocks: number, mayWiden: boolean): void {
    this.#widestAccepted = Math.max(this.#widestAccepted, blocks)
    if (this.#proven !== undefined) this.#acceptedBeforeTrying = 1
    this.#proven = undefined
    if (!mayWiden || this.blocks === this.#widest || ++this.#accepted < this.#acceptedBeforeTrying) return
    this.#accepted = 0
    this.#proven = this.blocks
    this.blocks = Math.min(this.#widest, Math.ceil(this.blocks * 9 / 8))
  }

  /** Returns to the last accepted width. False if no wider one was being tried. */
  retreat(): boolean {
    if (this.#proven === undefined) return false
    this.blocks = this.#proven
    this.#proven = undefined
    this.#accepted = 0
    this.#acceptedBeforeTrying = Math.min(
      Math.max(successesBeforeWidening.first, 2 * this.#acceptedBeforeTrying),
      successesBeforeWidening.most
    )
    return true
  }

  /**
   * Reduces the width after a refused request. Returns false if the range was a single block, whose failure has another
   * cause.
   */
  narrow(refused: number): boolean {
    const narrower = narrowerThan(refused, this.#widestAccepted)
    if (narrower === undefined) return false
    this.blocks = narrower
    this.#acceptedBeforeTrying = 1
    return true
  }
}
