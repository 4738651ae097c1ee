/**
 * Lets any number of callers share the runs of one task, without ever giving a caller an old result.
 */
import { setImmediate } from "node:timers/promises"

/**
 * Returns a function whose result comes from a run that began after the call. One run is under way at a time, and all
 * callers who arrive meanwhile share the next one.
 */
export const shareRuns = <A>(run: () => Promise<A>): () => Promise<A> => {
  let last: Promise<unknown> | undefined
  let next: Promise<A> | undefined
  const runAfter = async (previous: Promise<unknown> | undefined): Promise<A> => {
    await Promise.allSettled([previous])
    // The callers whose sockets are ready in this round of the event loop can still join.
    await setImmediate()
    next = undefined
    return run()
  }
  return () => next ??= last = runAfter(last)
}
