/**
 * Handles the signals that tell a command to stop: SIGTERM and SIGINT (Ctrl-C).
 */
import { Cause, Deferred, Duration, Effect, Exit, Fiber, Option } from "effect"
import { exitCode as codeOf, reportFailure } from "../../platform/process/RunMain.ts"
import { toStderr } from "./log.ts"

/**
 * The time within which a second signal counts as a duplicate. npm forwards a signal that the terminal has already sent
 * to every process.
 */
const duplicateWindow = Duration.millis(250)

/** Ends the process without its clean-up, and says why. */
export const exitAtOnce = (exitCode: number, reason: string): never => {
  toStderr(`lignum: ends at once, because ${reason}`)
  return process.exit(exitCode)
}

/**
 * Exits the process at the second signal to stop.
 *
 * @param afterFirst is called shortly after the first signal, as soon as another one counts as the second
 */
export const endAtSecondSignal = (exitCode: number, afterFirst: () => void): Effect.Effect<void> =>
  Effect.sync(() => {
    let state: "running" | "ignoring copies" | "stopping" = "running"
    const awaitSecond = () => {
      state = "stopping"
      afterFirst()
    }
    const onSignal = () => {
      if (state === "stopping") exitAtOnce(exitCode, "it got a second signal to stop")
      if (state === "ignoring copies") return
      state = "ignoring copies"
      // A busy process reads its signals late. Node reads those that wait between the timer and the callback of
      // `setImmediate`.
      setTimeout(() => setImmediate(awaitSecond), Duration.toMillis(duplicateWindow)).unref()
    }
    process.on("SIGTERM", onSignal).on("SIGINT", onSignal)
  })

/**
 * Runs a program that still has work to do when it is told to stop. An interrupt does not reach the program; instead,
 * the effect that it is given completes.
 */
export const stoppable = <A, E, R>(
  program: (stopped: Effect.Effect<void>) => Effect.Effect<A, E, R>
): Effect.Effect<A, E, R> =>
  Effect.gen(function*() {
    const stopped = yield* Deferred.make<void>()
    const fiber = yield* Effect.forkDetach(program(Deferred.await(stopped)))
    return yield* Effect.onInterrupt(
      Fiber.join(fiber),
      () => Effect.andThen(Deferred.succeed(stopped, undefined), Fiber.join(fiber))
    )
  })

/**
 * Reports the failure of a `stoppable` program that was told to stop, and ends the process. Effect drops the failure of
 * an interrupted fiber, so the command would end with 0. Call it after the clean-up.
 */
export const exitIfStopped = Effect.fnUntraced(
  function*(stopped: Effect.Effect<void>, error: unknown): Effect.fn.Return<void> {
    if (Option.isNone(yield* Effect.timeoutOption(stopped, "1 milli"))) return
    yield* reportFailure("lignum")(Cause.fail(error))
    process.exit(codeOf(Exit.fail(error)))
  }
)
