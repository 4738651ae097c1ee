/**
 * Deadlines of calls. Each call's definition has a deadline, and the remaining time is sent with the call as a header.
 * When it has passed, the server stops the work, even if the caller is gone. Streams have no deadline, because the
 * reader sets their pace.
 */
import { Context, Duration, Effect } from "effect"
import type { Rpc } from "effect/rpc"

/**
 * Annotates an RPC that needs more than half a minute. `Duration.infinity` means that it waits for an event, for as
 * long as its caller does.
 */
export const Deadline = Context.Reference<Duration.Duration>("lignum/Deadline", {
  defaultValue: () => Duration.seconds(30)
})

/** Remaining milliseconds from the arrival of the call at the server. The clocks of two hosts are never compared. */
const header = "lignum-deadline"

export const deadlineOf = (rpc: Rpc.Any): Duration.Duration =>
  Context.get((rpc as Rpc.AnyWithProps).annotations, Deadline)

/** Returns the header that carries a call's deadline in milliseconds, or no header if the deadline is infinite. */
export const headersFor = (deadline: Duration.Duration): Record<string, string> =>
  Duration.isFinite(deadline) ? { [header]: `${Math.ceil(Duration.toMillis(deadline))}` } : {}

/** Stops the work when the deadline of the call, or that of the RPC, has passed. */
export const stopAtDeadline = <A, E, R>(
  work: Effect.Effect<A, E, R>,
  rpc: Rpc.Any,
  headers: Readonly<Record<string, string | undefined>>
): Effect.Effect<A, E, R> => {
  const asked = Number(headers[header])
  const deadline = Duration.min(deadlineOf(rpc), asked >= 0 ? Duration.millis(asked) : Duration.infinity)
  return Duration.isFinite(deadline)
    ? Effect.timeoutOrElse(work, { duration: deadline, orElse: () => Effect.interrupt })
    : work
}
