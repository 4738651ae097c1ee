/**
 * Retries effects and streams. It backs off by the Clock, keeps the last error, and reports a failure that lasts: as an
 * alarm where the program has `Alarms`, and otherwise in the log. It repeats a call after an expected error, and lets
 * a defect through to the supervisor, which restarts the whole caller.
 */
import { Context, Duration, Effect, Function, Option, Result, Schedule, Stream } from "effect"
import { type Condition, timesOf } from "../../domain/Condition.ts"
import { describeError } from "../errors/InnermostReason.ts"
import { uptime } from "../time/Uptime.ts"
import { Alarms, observeIfWatched } from "./Alarms.ts"
import { WaitLog } from "./WaitLog.ts"

export interface FailureReport<E> {
  /** What is attempted. It completes "cannot …", as "read L1's newest block" does. */
  readonly what: string
  /** How long the failure lasts before it is reported. Default: what the table of conditions says. */
  readonly reportAfter?: Duration.Input
  /** The condition that an error shows. Default: `StepFailing`. With `undefined`, only the log has the error. */
  readonly alarm?: (error: E) => Condition | undefined
}

/** The pause after a failure. It is constant, or it doubles from `first` up to `longest`. */
export type Pause = Duration.Input | { readonly first: Duration.Input; readonly longest: Duration.Input }

export interface RetryForeverOptions<E> extends FailureReport<E> {
  readonly pause: Pause
}

export interface RetryOptions<E> extends RetryForeverOptions<E> {
  /** Whether another attempt may succeed after this error. Default: after every error. */
  readonly while?: (error: E) => boolean
  /** The maximum number of attempts after the first one. Default: no limit. */
  readonly times?: number
}

/** Converts a duration input to milliseconds. Throws if it is invalid. */
const millis = (duration: Duration.Input) => Duration.toMillis(Duration.fromInputUnsafe(duration))

/** Returns the backoff in milliseconds after `failures` consecutive failures. */
export const pauseAfter = (pause: Pause, failures: number): number =>
  typeof pause === "object" && "longest" in pause
    ? Math.min(millis(pause.first) * 2 ** Math.min(failures - 1, 40), millis(pause.longest))
    : millis(pause)

/**
 * A callback for each failed attempt after the failure has lasted long enough for its alarm. A caller may then stop
 * waiting.
 */
export const OnLastingFailure = Context.Reference<(condition: Condition) => Effect.Effect<void>>(
  "lignum/OnLastingFailure",
  {
    defaultValue: () => () => Effect.void
  }
)

const reminderInterval = "10 minutes"

/**
 * Tracks the consecutive failures of one step, and raises its alarm or logs a warning when they last. Only a loop that
 * changes its request after a failure uses this class directly.
 */
export class Attempts<E> {
  readonly #report: FailureReport<E>
  /** When the failures began, by `uptime`, and their log. Undefined while attempts succeed. */
  #failing: { readonly since: number; readonly log: WaitLog } | undefined

  constructor(report: FailureReport<E>) {
    this.#report = report
  }

  /** Whether an attempt has failed since the last call of `ended`. */
  get areFailing(): boolean {
    return this.#failing !== undefined
  }

  /** Records a failed attempt. Once the failures have lasted, it raises the alarm, or else warns in the log. */
  readonly failed = (error: E): Effect.Effect<void> =>
    Effect.gen({ self: this }, function*() {
      const { alarm, reportAfter: after, what } = this.#report
      const now = yield* uptime
      const { log, since } = this.#failing ??= { since: now, log: new WaitLog(reminderInterval) }
      const step = { _tag: "StepFailing", step: what, failure: describeError(error) } as const
      const condition = alarm === undefined ? step : alarm(error)
      yield* observeIfWatched(this, condition, { after, since, isSample: true })
      const firstDue = since + millis(after ?? timesOf(condition ?? step).after)
      if (condition !== undefined && now >= firstDue) yield* (yield* OnLastingFailure)(condition)
      if (condition !== undefined && Option.isSome(yield* Effect.serviceOption(Alarms))) return
      if (now < firstDue && log.reason === undefined) return
      yield* log.report(what, Effect.logWarning(`cannot ${what}, and keeps trying: ${step.failure}`))
    })

  /** Clears the failure and its alarm. Run it after a success, and when the loop ends. */
  readonly ended: Effect.Effect<void> = Effect.suspend(() => {
    const failing = this.#failing
    this.#failing = undefined
    if (failing === undefined) return Effect.void
    const line = Effect.logInfo(`no longer waits to ${this.#report.what}`)
    return Effect.andThen(observeIfWatched(this, undefined), failing.log.reason === undefined ? Effect.void : line)
  })
}

/**
 * Retries an effect that has failed with `first`, with backoff. Fails with the last error if `while` or `times` ends
 * that.
 */
const attemptAgain = <A, E, R>(attempt: Effect.Effect<A, E, R>, options: RetryOptions<E>, first: E) => {
  const { pause, times = Infinity, while: mayPass = Function.constTrue } = options
  const attempts = new Attempts(options)
  return Effect.gen(function*() {
    let error = first
    for (let failures = 1; failures <= times && mayPass(error); failures++) {
      yield* attempts.failed(error)
      const delay = pauseAfter(pause, failures)
      if (delay > 0) yield* Effect.sleep(delay)
      const result = yield* Effect.result(attempt)
      if (Result.isSuccess(result)) return result.success
      error = result.failure
    }
    return yield* Effect.fail(error)
  }).pipe(Effect.ensuring(attempts.ended))
}

/** Repeats an attempt until it succeeds. Fails with the last error when `while` or `times` says so. */
export const retry: {
  <E>(options: RetryOptions<NoInfer<E>>): <A, R>(attempt: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
  <A, E, R>(attempt: Effect.Effect<A, E, R>, options: RetryOptions<NoInfer<E>>): Effect.Effect<A, E, R>
} = Function.dual(
  2,
  <A, E, R>(attempt: Effect.Effect<A, E, R>, options: RetryOptions<E>) =>
    Effect.catch(attempt, (error) => attemptAgain(attempt, options, error))
)

/** Repeats an attempt until it succeeds, so no error remains. */
export const retryForever: {
  <E>(options: RetryForeverOptions<NoInfer<E>>): <A, R>(attempt: Effect.Effect<A, E, R>) => Effect.Effect<A, never, R>
  <A, E, R>(attempt: Effect.Effect<A, E, R>, options: RetryForeverOptions<NoInfer<E>>): Effect.Effect<A, never, R>
} = Function.dual(
  2,
  <A, E, R>(attempt: Effect.Effect<A, E, R>, options: RetryForeverOptions<E>) => Effect.orDie(retry(attempt, options))
)

/**
 * How long a restarted stream must run without an error to count as recovered, even without an element. Silent
 * connections break sooner.
 */
const steadyAfter = Duration.seconds(45)

/**
 * Starts a stream again when it fails, until `while` or `times` ends that. An element ends the failure, and resets
 * pause and count.
 */
export const retryStream = <A, E, R>(
  stream: Stream.Stream<A, E, R>,
  options: RetryOptions<NoInfer<E>>
): Stream.Stream<A, E, R> =>
  Stream.suspend(() => {
    const { pause, times = Infinity, while: mayPass = Function.constTrue } = options
    const attempts = new Attempts(options)
    const schedule = Schedule.forever.pipe(
      Schedule.setInputType<E>(),
      Schedule.while(({ attempt, input }) =>
        attempt <= times && mayPass(input) ? Effect.as(attempts.failed(input), true) : Effect.succeed(false)
      ),
      Schedule.modifyDelay(({ attempt }) => Effect.succeed(pauseAfter(pause, attempt)))
    )
    const watchedRun = Effect.suspend(() =>
      attempts.areFailing
        ? Effect.as(Effect.forkScoped(Effect.delay(attempts.ended, steadyAfter)), stream)
        : Effect.succeed(stream)
    )
    return Stream.unwrap(watchedRun).pipe(
      Stream.mapArrayEffect((elements) => Effect.as(attempts.ended, elements)),
      Stream.retry(schedule),
      Stream.ensuring(attempts.ended)
    )
  })
