/**
 * A time limit that counts progress. A fixed limit cannot tell a slow line from a dead one: it ends every try of a
 * large transfer, and the transfer never succeeds.
 */
import { Clock, Duration, Effect } from "effect"

/** Runs `work`, and replaces it with `orElse` once it has not called `progress` for `duration`. */
export const unlessStalled = <A, E, R, E2>(
  work: (progress: () => void) => Effect.Effect<A, E, R>,
  { duration, orElse }: { readonly duration: Duration.Input; readonly orElse: () => Effect.Effect<never, E2> }
): Effect.Effect<A, E | E2, R> =>
  Clock.clockWith((clock) => {
    const limit = Duration.toNanosUnsafe(Duration.fromInputUnsafe(duration))
    let deadline = clock.monotonicTimeNanosUnsafe() + limit
    const progress = () => void (deadline = clock.monotonicTimeNanosUnsafe() + limit)
    const watch: Effect.Effect<never, E2> = Effect.suspend(() => {
      const left = deadline - clock.monotonicTimeNanosUnsafe()
      return left > 0n ? Effect.andThen(Effect.sleep(Duration.nanos(left)), watch) : orElse()
    })
    return Effect.raceFirst(work(progress), watch)
  })
