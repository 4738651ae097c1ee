/**
 * Remembers since when something has been the same, such as L1's tip or a pending transaction. Pure.
 */

export interface FirstSeen {
  /** A name of what was seen. */
  readonly of: string
  /** In milliseconds, by a clock that is never set. */
  readonly at: number
}

/** Keeps the earlier record if the same thing is seen again, and starts a new one otherwise. */
export const firstSeen = (before: FirstSeen | undefined, of: string, now: number): FirstSeen =>
  before?.of === of ? before : { of, at: now }
