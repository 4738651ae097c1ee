/**
 * Prepares the process for a program that runs until it is told to stop.
 */
import { Effect, type Scope } from "effect"
import { NamedWaits } from "../telemetry/NamedWaits.ts"
import { printOnlyLog } from "./StandardStreams.ts"

/** Handles a signal until the scope closes. */
const onSignal = Effect.fnUntraced(function*(
  signal: NodeJS.Signals,
  handle: Effect.Effect<void>
): Effect.fn.Return<void, never, Scope.Scope> {
  const run = Effect.runForkWith(yield* Effect.context())
  const listener = (): void => void run(handle)
  yield* Effect.acquireRelease(
    Effect.sync(() => process.prependListener(signal, listener)),
    () => Effect.sync(() => process.off(signal, listener))
  )
})

/**
 * Ignores SIGHUP until the scope closes. A closed terminal and log rotation send it, and Node would exit, even under
 * `nohup`.
 */
export const outliveTerminal: Effect.Effect<void, never, Scope.Scope> = onSignal(
  "SIGHUP",
  Effect.logInfo("got SIGHUP, and goes on; SIGTERM stops this program")
)

/** Runs a command as a daemon: its output is only a log, it ignores SIGHUP, and it logs the signal that stops it. */
export const lasting = <A, E, R>(command: Effect.Effect<A, E, R>): Effect.Effect<A, E, Exclude<R, Scope.Scope>> =>
  Effect.scoped(Effect.gen(function*() {
    printOnlyLog()
    yield* outliveTerminal
    for (const signal of ["SIGINT", "SIGTERM"] as const) {
      yield* onSignal(signal, yield* Effect.cached(Effect.logInfo(`got ${signal}, and stops`)))
    }
    return yield* Effect.provideService(command, NamedWaits, undefined)
  }))
