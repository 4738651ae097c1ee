/**
 * Decides when L1 counts as frozen: after five of its block times without a new block, and at least 15 seconds.
 * Times are in milliseconds.
 *
 * A development chain may make blocks only for transactions, so it has a block time only while its blocks are regular.
 * L1's timestamps are only compared with each other, so this machine's clock may be wrong.
 *
 * Example: L1 makes a block every 12 seconds. A poll at 9:01:00 finds block 8, whose timestamp is 12 seconds after that
 * of block 7, which was new at 9:00:00. L1 is frozen if block 8 is still the newest at 9:01:12.
 */

/** The time between two blocks of Ethereum, in milliseconds. */
export const ethereumBlockTime = 12_000

/** A shorter limit would mistake a busy machine, or the pause between two polls, for a frozen L1. */
const minLimit = 15_000

/** How many intervals between new blocks are needed to learn the block time, and how many are kept. */
const intervals = { min: 4, max: 8 }

export interface L1Head {
  readonly number: number
  /** The block's timestamp, in milliseconds. */
  readonly time: number
}

/**
 * Returns the median block time, or undefined unless there are `intervals.min` times, and three quarters are near it.
 */
const regularTimeOf = (blockTimes: ReadonlyArray<number>): number | undefined => {
  const median = blockTimes.toSorted((one, other) => one - other)[blockTimes.length >> 1] ?? 0
  const near = blockTimes.filter((time) => Math.abs(time - median) <= median / 4)
  return median > 0 && blockTimes.length >= intervals.min && near.length >= 0.75 * blockTimes.length
    ? median
    : undefined
}

export class L1Pulse {
  readonly #isDevelopment: boolean
  #head: L1Head | undefined
  #blockTimes: ReadonlyArray<number> = []
  /** The smallest difference between the caller's clock and a block's timestamp. */
  #offset = Infinity
  #polledAt = -Infinity
  #newBlockAt = -Infinity

  constructor(isDevelopment: boolean) {
    this.#isDevelopment = isDevelopment
  }

  /**
   * Records the head that a poll has found. A lower head is no new block, because providers may take turns at lagging.
   */
  record(head: L1Head, now: number): void {
    const before = this.#head
    if (before === undefined || head.number > before.number || head.time > before.time) {
      if (before !== undefined && head.number > before.number) {
        const blockTime = (head.time - before.time) / (head.number - before.number)
        this.#blockTimes = [...this.#blockTimes, blockTime].slice(-intervals.max)
      }
      this.#head = head
      this.#offset = Math.min(this.#offset, now - head.time)
      this.#newBlockAt = Math.max(head.time + this.#offset, this.#polledAt)
    }
    this.#polledAt = now
  }

  /**
   * When the newest block came, by the caller's clock. Undefined if L1 has no block time, so that this means nothing.
   */
  get newBlockAt(): number | undefined {
    return this.frozenAt === Infinity ? undefined : this.#newBlockAt
  }

  /** When L1 counts as frozen unless a new block comes. Infinity if L1 has no block time. */
  get frozenAt(): number {
    const blockTime = regularTimeOf(this.#blockTimes) ?? (this.#isDevelopment ? Infinity : ethereumBlockTime)
    return this.#head === undefined ? Infinity : this.#newBlockAt + Math.max(5 * blockTime, minLimit)
  }
}
