/**
 * Keeps urgent requests from waiting behind bulk ones, on a port that anyone can reach.
 *
 * Each kind of work has its own queue, and only the head of each queue runs before the process looks at its sockets
 * again. So a signature waits for one page of history, and not for the pages of a thousand readers.
 */
import { Effect, Option, Semaphore } from "effect"
import { HttpRouter } from "effect/http"

/** Node accepts one connection in each round of its event loop. A burst of them must not take a page for each. */
const roundsPerPage = 16

/** @param rounds of the event loop for each turn, while others wait */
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

/** For each page that a stream sends to a reader that is behind. */
export const pageTurn: Effect.Effect<void> = queueOf(roundsPerPage)

/** For each part of a file. */
export const fileTurn: Effect.Effect<void> = queueOf(1)

const byRoute = new Map<string, Effect.Effect<void>>()

/** For the start of each answer. Only requests of the same route wait for each other. */
export const requestTurn: Effect.Effect<void> = Effect.flatMap(
  Effect.serviceOption(HttpRouter.RouteContext),
  (context) => {
    const path = Option.isSome(context) ? context.value.route.path : ""
    return byRoute.getOrInsertComputed(path, () => queueOf(roundsPerPage))
  }
)
