/**
 * Lets a loop sleep until something has changed, or until its next deadline. A loop that polls every second spends most
 * of an idle node's CPU on finding that nothing is new.
 *
 * A notification is kept until the next sleep, so a change that comes while the loop works is not missed.
 */
import { type Duration, Effect, Latch, Stream } from "effect"

export class Wakeup {
  readonly #bell = Latch.makeUnsafe(false)

  readonly notify: Effect.Effect<void> = Effect.asVoid(this.#bell.open)

  /** Wakes the loop for each element of a stream. */
  follow<A, E, R>(changes: Stream.Stream<A, E, R>): Effect.Effect<void, E, R> {
    return Stream.runForEach(changes, () => this.notify)
  }

  /** Repeats a round for ever. Each round returns the longest time until the next one. */
  loop<E, R>(round: Effect.Effect<Duration.Input, E, R>): Effect.Effect<never, E, R> {
    const sleep = (longest: Duration.Input) => Effect.timeoutOption(this.#bell.await, longest)
    return Effect.forever(Effect.flatMap(Effect.andThen(this.#bell.close, round), sleep))
  }
}
