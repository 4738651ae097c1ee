/**
 * Reports a failure that lasts. `Retry.ts` uses it, and so does a loop that polls or that changes
 * its request after a failure.
 */
import { Cause, Clock, Duration, Effect, Option } from "effect"
import { type Condition, subjectOf } from "../../domain/Condition.ts"
import { excerpt } from "../errors/Excerpt.ts"
import { innermostReason } from "../errors/InnermostReason.ts"
import { Alarms } from "./Alarms.ts"

export interface FailureReport<E> {
  /** What is attempted. It completes "cannot …", as "read L1's newest block" does. */
  readonly what: string
  /** How long the failure lasts before it is reported. Default: a minute. */
  readonly reportAfter?: Duration.Input
  /** The alarm for an error. Default: `StepFailing`. With `undefined`, only the log has the error. */
  readonly alarm?: (error: E) => Condition | undefined
}

export interface LastingFailure<E> {
  /** Notes a failed attempt, and reports it if attempts have failed for long enough. */
  readonly record: (error: E) => Effect.Effect<void>
  /** Ends the failure and its alarm. Call it after a success, and when the loop ends. */
  readonly clear: Effect.Effect<void>
  /** Whether the last attempt has failed. */
  readonly isOn: () => boolean
}

/** The milliseconds until the log has a failure again: the same one, or another one. */
const reminders = { same: 60 * 60_000, other: 10 * 60_000 }

/** An error in one line. Many errors only say what failed, and their cause says why. */
export const describeError = (error: unknown): string => {
  if (Cause.isCause(error)) return describeError(Cause.squash(error))
  const outer = error instanceof Error ? error.message : ""
  const inner = innermostReason(error)
  return excerpt(outer.includes(inner) ? outer : outer === "" ? inner : `${outer}: ${inner}`)
}

let finders = 0

class Tracker<E> implements LastingFailure<E> {
  readonly #report: FailureReport<E>
  /** Keeps this loop's alarm apart from those of others with the same condition. */
  readonly #finder = `loop ${++finders}`
  #failingSince: number | undefined
  #logged: { readonly at: number; readonly failure: string } | undefined
  #raised: { readonly alarms: Alarms["Service"]; readonly condition: Condition } | undefined

  constructor(report: FailureReport<E>) {
    this.#report = report
  }

  readonly record = (error: E) =>
    Effect.gen({ self: this }, function*() {
      const { alarm, reportAfter = "1 minute", what } = this.#report
      const now = yield* Clock.currentTimeMillis
      this.#failingSince ??= now
      if (now - this.#failingSince < Duration.toMillis(Duration.fromInputUnsafe(reportAfter))) return
      const failure = describeError(error)
      const condition = alarm === undefined ? { _tag: "StepFailing" as const, step: what, failure } : alarm(error)
      const alarms = yield* Effect.serviceOption(Alarms)
      if (condition !== undefined && Option.isSome(alarms)) return yield* this.#raise(alarms.value, condition)
      yield* this.#endAlarm()
      const last = this.#logged
      if (last !== undefined && now - last.at < (last.failure === failure ? reminders.same : reminders.other)) return
      this.#logged = { at: now, failure }
      yield* Effect.logWarning(`cannot ${what}, and keeps trying: ${failure}`)
    })

  readonly clear = Effect.suspend(() => {
    if (this.#failingSince === undefined) return Effect.void
    const logged = this.#logged !== undefined
    this.#failingSince = this.#logged = undefined
    const ended = this.#endAlarm()
    return logged ? Effect.andThen(ended, Effect.logInfo(`no longer waits to ${this.#report.what}`)) : ended
  })

  readonly isOn = () => this.#failingSince !== undefined

  #raise(alarms: Alarms["Service"], condition: Condition): Effect.Effect<void> {
    const before = this.#raised?.condition
    const goesOn = before?._tag === condition._tag && subjectOf(before) === subjectOf(condition)
    const ended = goesOn ? Effect.void : this.#endAlarm()
    this.#raised = { alarms, condition }
    return Effect.andThen(ended, alarms.raise(condition, this.#finder))
  }

  #endAlarm(): Effect.Effect<void> {
    if (this.#raised === undefined) return Effect.void
    const { alarms, condition } = this.#raised
    this.#raised = undefined
    return alarms.end(condition._tag, subjectOf(condition), this.#finder)
  }
}

/** Tracks the failures of one loop. */
export const trackFailure = <E>(report: FailureReport<E>): LastingFailure<E> => new Tracker(report)
