/**
 * Finds the L1 blocks of some whole days.
 */
import { Clock, Duration, Effect, Result, Schema } from "effect"
import { chooseDays, dateOf, dayOf, type Days, type DaysAsked, startOf } from "../../../domain/Days.ts"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import { retry } from "../../../platform/telemetry/Retry.ts"
import { firstBlockSince, type History, LogsMissing, logsMissing } from "../logs/Commands.ts"

/** The requested days are invalid, such as a first day after the last. */
export class DaysRefused extends Schema.TaggedError<DaysRefused>()("DaysRefused", { reason: Schema.String }) {
  override get message(): string {
    return this.reason
  }
}

/** The last day is over by this machine's clock, but the providers show only a part of it. */
export class DayUnfinished extends Schema.TaggedError<DayUnfinished>()("DayUnfinished", {
  day: Schema.String,
  /** The time of their newest block, in milliseconds. */
  newest: Schema.Int,
  /** Whether that block is so young that the next one is about to come. */
  mayPass: Schema.Boolean
}) {
  override get message(): string {
    return `cannot read the books up to the end of ${this.day}, because the L1 provider's newest block is of ` +
      `${new Date(this.newest).toISOString()}. Run this again when it has caught up, or pass another provider with --l1`
  }
}

/** The maximum age of a healthy provider's newest block, in milliseconds. */
const longestSilence = Duration.toMillis("2 minutes")

/** Opens a history that has all of the last day, if that day is over. Right after midnight, it waits for L1. */
export const openThroughDay = <E, R>(open: Effect.Effect<History, E, R>, day: string | undefined) =>
  Effect.gen(function*() {
    const history = yield* open
    if (day === undefined) return history
    const now = yield* Clock.currentTimeMillis
    const { timestamp } = history.latest
    const isOverAt = (seconds: bigint): boolean => day < dateOf(dayOf(seconds))
    if (isOverAt(timestamp) || !isOverAt(BigInt(Math.floor(now / 1_000)))) return history
    const newest = 1_000 * Number(timestamp)
    return yield* new DayUnfinished({ day, newest, mayPass: now - newest < longestSilence })
  }).pipe(retry({
    what: "read the day's last L1 block",
    pause: "4 seconds",
    while: (error) => error instanceof DayUnfinished && error.mayPass
  }))

/** The days of a statement, and their L1 blocks. It has no block if `from` is greater than `to`. */
export interface Period extends Days, BlockRange {}

export const subject = "the books of that period"

/**
 * Adds advice to a `LogsMissing`: the first day for which the providers have all logs, or `lignum balance` if no such
 * day is known.
 */
export const withShorterPeriod = ({ latest }: History) => ({ oldest }: LogsMissing): LogsMissing => {
  const first = oldest === undefined ? Infinity : dayOf(oldest.timestamp) + 1
  const alternative = first <= dayOf(latest.timestamp)
    ? `ask for less with --from ${dateOf(first)}`
    : "see the present credit with `lignum balance`"
  return new LogsMissing({ subject, oldest, alternative })
}

/** Finds the L1 blocks of the requested days. Fails if the days are invalid, or if the providers lack their blocks. */
export const findPeriod = Effect.fnUntraced(function*(history: History, asked: DaysAsked) {
  const { deployment, latest } = history
  const chosen = chooseDays(asked, dayOf(latest.timestamp))
  if (Result.isFailure(chosen)) return yield* new DaysRefused({ reason: chosen.failure })
  const days = chosen.success
  // The ether of the days before the deployment counts too, unless the providers lack the blocks of those days.
  const since = Effect.fnUntraced(function*(day: number) {
    const found = yield* firstBlockSince(history, startOf(day), deployment.block)
    if (found === undefined) return yield* withShorterPeriod(history)(yield* logsMissing(history, subject))
    return found > deployment.block ? found : (yield* firstBlockSince(history, startOf(day), 1)) ?? found
  })
  const to = days.isOpen ? latest.number : (yield* since(days.last + 1)) - 1
  const period: Period = { ...days, from: yield* since(days.first), to }
  return period
})
