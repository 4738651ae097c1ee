/**
 * Tells systemd that this program runs, if systemd has started it with `Type=notify`. Node cannot write to systemd's
 * socket, so `systemd-notify` does it.
 */
import { Duration, Effect, Schedule, type Scope } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { innermostReason } from "../errors/InnermostReason.ts"

/**
 * The timeout of `systemd-notify`, in milliseconds. It waits five seconds for systemd's receipt, but without a limit
 * for a full socket.
 */
const notifyWithin = 6_000

/** Sends a status message with `systemd-notify`, and waits up to 6 seconds. Only warns if that cannot be started. */
const notify = (message: string): Effect.Effect<void> =>
  Effect.tryPromise(() =>
    once(spawn("systemd-notify", [message], { stdio: "ignore", timeout: notifyWithin, killSignal: "SIGKILL" }), "close")
  ).pipe(
    Effect.catch((error) => Effect.logWarning(`systemd cannot be notified: ${innermostReason(error)}`)),
    Effect.asVoid
  )

/**
 * Tells systemd that the program is ready, and then regularly that it still answers, until the scope closes. systemd
 * restarts a program that has stopped to answer, if its unit sets `WatchdogSec`.
 */
export const tellServiceManager: Effect.Effect<void, never, Scope.Scope> = Effect.gen(function*() {
  const { NOTIFY_SOCKET, WATCHDOG_USEC } = process.env
  if (NOTIFY_SOCKET === undefined) return
  yield* notify("READY=1")
  const watchdogMs = Number(WATCHDOG_USEC ?? 0) / 1_000
  if (watchdogMs > 0)
    yield* Effect.forkScoped(Effect.repeat(notify("WATCHDOG=1"), Schedule.spaced(Duration.millis(watchdogMs / 3))))
  yield* Effect.addFinalizer(() => notify("STOPPING=1"))
})
