/**
 * Keeps urgent requests from waiting behind bulk ones, on a port that anyone can reach.
 *
 * Each kind of work has its own queue, and only the head of each queue runs before the process polls its sockets again.
 * So a signature waits for one page of history, and not for the pages of a thousand readers.
 */
import { Effect, Option, Semaphore } from "effect"
import { HttpRouter } from "effect/http"

/**
 * The event loop rounds between two pages. Node accepts one connection in each round, so a burst of connections would
 * otherwise wait one page for each.
 */
const roundsPerPage = 16

/**
 * Makes a queue, and returns the effect that waits in it.
 *
 * @param rounds the event loop rounds that each waiter yields while others wait
 */
const queueOf = (rounds: number): Effect.Effect<void> => {
  const head = Semaphore.makeUnsafe(1)
  let queued = 0
  const pause = Effect.suspend(() =>
    Effect.replicateEffect(Effect.yieldNow, queued > 1 ? rounds : 1, { discard: true })
  )
  return Effect.acquireUseRelease(
    Effect.sync(() => queued++),
    () => head.withPermit(pause),
    () => Effect.sync(() => queued--)
  )
}

/** Waits in the queue of history pages. A stream runs it before each page for a reader that is behind. */
export const pageTurn: Effect.Effect<void> = queueOf(roundsPerPage)

/** Waits in the queue of file chunks. A download runs it before each chunk. */
export const fileTurn: Effect.Effect<void> = queueOf(1)

/**
 * Waits in the queue of a proving-key folder's chunks, before `fileTurn`. All such downloads together then get no more
 * turns than one download of a witness.
 */
export const keyTurn: Effect.Effect<void> = queueOf(2)

const byRoute = new Map<string, Effect.Effect<void>>()

/**
 * Waits in the queue of the request's route, before a response starts. Only requests of the same route wait for each
 * other.
 */
export const requestTurn: Effect.Effect<void> = Effect.flatMap(
  Effect.serviceOption(HttpRouter.RouteContext),
  (context) => {
    const path = Option.isSome(context) ? context.value.route.path : ""
    return byRoute.getOrInsertComputed(path, () => queueOf(roundsPerPage))
  }
)
