/**
 * Lets any number of callers share the runs of one task, without ever giving a caller an old result.
 */
import { setImmediate } from "node:timers/promises"

/** The most rounds of the event loop for which a run waits for further callers. */
const maxGatheringRounds = 16

/**
 * Returns a function whose result comes from a run that began after the call. One run is under way at a time, and all
 * callers who arrive meanwhile share the next one. That run begins once a round of the event loop brings no further
 * caller, so that a busy process makes fewer runs, and an idle one does not wait.
 */
export const shareRuns = <A>(run: () => Promise<A>): () => Promise<A> => {
  let last: Promise<unknown> | undefined
  let next: Promise<A> | undefined
  let calls = 0
  const runAfter = async (previous: Promise<unknown> | undefined): Promise<A> => {
    await Promise.allSettled([previous])
    for (let round = 0, seen = 0; round < maxGatheringRounds && seen !== calls; round++) {
      seen = calls
      await setImmediate()
    }
    next = undefined
    return run()
  }
  return () => {
    calls++
    return next ??= last = runAfter(last)
  }
}
