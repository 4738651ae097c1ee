/**
 * Counts consecutive failures separately for each key, such as a job or a kind of proof. Times are uptimes in
 * milliseconds.
 *
 * With several workers, something always succeeds. A single count would hide every fault that hits only part of the
 * work.
 */

export interface Streak {
  readonly count: number
  /** The time of the first failure. */
  readonly since: number
}

/** The maximum number of keys to keep. Many failed jobs never come back, because another host or a peer proves them. */
const remembered = 1_024

export class Streaks {
  readonly #byKey = new Map<string, Streak>()

  /** Returns a key's consecutive failures and the time of the first, or undefined if it has none. */
  of(key: string): Streak | undefined {
    return this.#byKey.get(key)
  }

  /**
   * Counts one more failure for a key, and returns its streak. Beyond 1,024 keys, the least recently extended is
   * evicted.
   */
  extend(key: string, now: number): Streak {
    const { count, since } = this.of(key) ?? { count: 0, since: now }
    const streak = { count: count + 1, since }
    this.#byKey.delete(key)
    this.#byKey.set(key, streak)
    if (this.#byKey.size > remembered) this.end(this.#byKey.keys().next().value!)
    return streak
  }

  /** Resets a key's count of consecutive failures. */
  end(key: string): void {
    this.#byKey.delete(key)
  }
}
