/**
 * Decides how a view continues after the contracts' state has refuted its logs.
 *
 * It reads again from its last confirmed state, which takes few requests. That state is rarely wrong, and all events
 * since the deployment may be millions. So the view goes back further only when it has been refuted for ten minutes,
 * and then once an hour.
 *
 * Example: the only provider omits logs from 9:00 to 12:00. The view reads again every 30 seconds. At 9:10, 10:10 and
 * 11:10 it also tries all events, and then a snapshot. Soon after 12:00, a reading from the state of 9:00 is confirmed.
 *
 * If only the vault's balances or a certificate differ with every provider, the contracts may be at fault. The program
 * then continues with that view, and reads the logs again every two minutes. `ProviderFailing` lists all providers
 * until the difference ends.
 */
import { Duration } from "effect"
import { pauseAfter } from "../../../platform/telemetry/Retry.ts"

/** Where a reading begins: at the last confirmed state, at the oldest events, or at the contracts' current state. */
export type Origin = "base" | "events" | "snapshot"

/** The refutations since the last confirmation. Times are milliseconds of `uptime`. */
export interface Refutations {
  readonly count: number
  /** When the first and the last one came. */
  readonly since: number
  readonly at: number
  /** When the last reading from the oldest events began. */
  readonly wentBackAt: number
  /** Where the next reading begins. */
  readonly origin: Origin
  /** Until then, that reading is not given up. */
  readonly until: number
  /**
   * Whether every provider has been refuted. If only the vault or a certificate differs, the fault may then be the
   * contracts', so the view is published with its differences.
   */
  readonly isExhausted: boolean
}

export interface Refutation {
  readonly now: number
  /** Whether the logs are certainly wrong. Otherwise a snapshot could hide a loss of money. */
  readonly isContradiction: boolean
  /** Whether the base was never compared with the contracts, because an earlier version stored it. */
  readonly isBaseUnchecked: boolean
  /** Whether a provider is left that has not been refuted. */
  readonly hasOthers: boolean
}

const goBack = { after: Duration.toMillis("10 minutes"), every: Duration.toMillis("1 hour") }

/** The minimum time between two readings: while the view is stopped, and while it is published with differences. */
const pauses = {
  stopped: { first: "1 second", longest: "30 seconds" },
  published: { first: "1 second", longest: "2 minutes" }
} as const

/** Records a refutation, and decides where and when the next reading begins. */
export const afterRefutation = (before: Refutations | undefined, refutation: Refutation): Refutations => {
  const { hasOthers, isBaseUnchecked, isContradiction, now } = refutation
  const { count = 0, since = now, wentBackAt = Number.NEGATIVE_INFINITY } = before ?? {}
  const goesBack = now - since >= goBack.after && now - wentBackAt >= goBack.every
  const hasGoneBack = before?.at === wentBackAt
  const usual = goesBack || isBaseUnchecked ? "events" : "base"
  return {
    count: count + 1,
    since,
    at: now,
    wentBackAt: goesBack ? now : wentBackAt,
    origin: hasGoneBack && isContradiction ? "snapshot" : usual,
    until: now + pauseAfter(isContradiction ? pauses.stopped : pauses.published, count + 1),
    isExhausted: before !== undefined && (before.isExhausted || !hasOthers)
  }
}
