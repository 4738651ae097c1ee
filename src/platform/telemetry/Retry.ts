/**
 * The only way to retry. It backs off by the Clock, keeps the last error, and reports a failure
 * that lasts: as an alarm where the program has `Alarms`, and otherwise in the log.
 */
import { Duration, Effect, Function, Result, Schedule, Stream } from "effect"
import { type FailureReport, trackFailure } from "./LastingFailure.ts"

/** The pause after a failure. It is constant, or it doubles from `first` up to `longest`. */
export type Pause = Duration.Input | { readonly first: Duration.Input; readonly longest: Duration.Input }

export interface RetryForeverOptions<E> extends FailureReport<E> {
  readonly pause: Pause
}

export interface RetryOptions<E> extends RetryForeverOptions<E> {
  /** Whether another attempt may succeed after this error. Default: after every error. */
  readonly while?: (error: E) => boolean
  /** The most attempts after the first one. Default: no limit. */
  readonly times?: number
}

const millis = (duration: Duration.Input) => Duration.toMillis(Duration.fromInputUnsafe(duration))

/** The pause in milliseconds after so many failures in a row. */
export const pauseAfter = (pause: Pause, failures: number): number =>
  typeof pause === "object" && "longest" in pause
    ? Math.min(millis(pause.first) * 2 ** Math.min(failures - 1, 40), millis(pause.longest))
    : millis(pause)

const attemptAgain = <A, E, R>(attempt: Effect.Effect<A, E, R>, options: RetryOptions<E>, first: E) => {
  const { pause, times = Infinity, while: mayPass = Function.constTrue } = options
  const failure = trackFailure(options)
  return Effect.gen(function*() {
    let error = first
    for (let failures = 1; failures <= times && mayPass(error); failures++) {
      yield* failure.record(error)
      const delay = pauseAfter(pause, failures)
      if (delay > 0) yield* Effect.sleep(delay)
      const result = yield* Effect.result(attempt)
      if (Result.isSuccess(result)) return result.success
      error = result.failure
    }
    return yield* Effect.fail(error)
  }).pipe(Effect.ensuring(failure.clear))
}

/** Repeats an attempt until it succeeds. Fails with the last error when `while` or `times` says so. */
export const retry: {
  <E>(options: RetryOptions<NoInfer<E>>): <A, R>(attempt: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
  <A, E, R>(attempt: Effect.Effect<A, E, R>, options: RetryOptions<NoInfer<E>>): Effect.Effect<A, E, R>
} = Function.dual(
  2,
  <A, E, R>(attempt: Effect.Effect<A, E, R>, options: RetryOptions<E>) => Effect.catch(attempt, (error) => attemptAgain(attempt, options, error))
)

/** Repeats an attempt until it succeeds, so no error remains. */
export const retryForever: {
  <E>(options: RetryForeverOptions<NoInfer<E>>): <A, R>(attempt: Effect.Effect<A, E, R>) => Effect.Effect<A, never, R>
  <A, E, R>(attempt: Effect.Effect<A, E, R>, options: RetryForeverOptions<NoInfer<E>>): Effect.Effect<A, never, R>
} = Function.dual(
  2,
  <A, E, R>(attempt: Effect.Effect<A, E, R>, options: RetryForeverOptions<E>) => Effect.orDie(retry(attempt, options))
)

/** A stream that has run for so long works, although it has nothing to say. Silent connections break sooner. */
const steadyAfter = Duration.seconds(45)

/** Starts a stream again when it fails. An element ends the failure, and resets pause and count. */
export const retryStream = <A, E, R>(
  stream: Stream.Stream<A, E, R>,
  options: RetryOptions<NoInfer<E>>
): Stream.Stream<A, E, R> =>
  Stream.suspend(() => {
    const { pause, times = Infinity, while: mayPass = Function.constTrue } = options
    const failure = trackFailure(options)
    const schedule = Schedule.forever.pipe(
      Schedule.setInputType<E>(),
      Schedule.while(({ attempt, input }) => attempt <= times && mayPass(input) ? Effect.as(failure.record(input), true) : Effect.succeed(false)),
      Schedule.modifyDelay(({ attempt }) => Effect.succeed(pauseAfter(pause, attempt)))
    )
    const watchedRun = Effect.suspend(() =>
      failure.isOn() ? Effect.as(Effect.forkScoped(Effect.delay(failure.clear, steadyAfter)), stream) : Effect.succeed(stream)
    )
    return Stream.unwrap(watchedRun).pipe(
      Stream.mapArrayEffect((elements) => Effect.as(failure.clear, elements)),
      Stream.retry(schedule),
      Stream.ensuring(failure.clear)
    )
  })
