/**
 * The L1 blocks of some whole days.
 */
import { Effect, Result, Schema } from "effect"
import { chooseDays, dateOf, dayOf, type Days, type DaysAsked, startOf } from "../../../domain/Days.ts"
import type { BlockRange } from "../../../domain/outbox/Confirmation.ts"
import { firstBlockSince, type History, LogsMissing, logsMissing } from "../logs/Commands.ts"

export class DaysRefused extends Schema.TaggedError<DaysRefused>()("DaysRefused", { reason: Schema.String }) {
  override get message(): string {
    return this.reason
  }
}

/** It has no block if `from` is greater than `to`. */
export interface Period extends Days, BlockRange {}

export const subject = "the books of that period"

/** Adds the days for which the providers have the logs. */
export const withShorterPeriod = ({ latest }: History) => ({ oldest }: LogsMissing): LogsMissing => {
  const first = oldest === undefined ? Infinity : dayOf(oldest.timestamp) + 1
  const alternative = first <= dayOf(latest.timestamp)
    ? `ask for less with --from ${dateOf(first)}`
    : "see the present credit with `lignum balance`"
  return new LogsMissing({ subject, oldest, alternative })
}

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
