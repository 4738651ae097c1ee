/** Lets code that uses viem run in virtual time, which stands still until its promises have resolved. */
import { Effect } from "effect"
import { setImmediate } from "node:timers/promises"

let running = 0

/** The work may wait for promises, and these for files, but not for a socket or a timer. */
export const withPromises = <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.acquireUseRelease(Effect.sync(() => running++), () => work, () => Effect.sync(() => running--))

/** For the option `outside` of `runVirtual`. */
export const promisesResolved = async (): Promise<void> => {
  if (running === 0) return
  do await setImmediate()
  while (process.getActiveResourcesInfo().some((resource) => /^(FSReq|CloseReq|FileHandleCloseReq)/.test(resource)))
}
