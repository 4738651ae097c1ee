/**
 * Streams a chain whose newest items may be replaced, by the rules of `LedgerSource`.
 */
import { Effect, Option, Stream, SubscriptionRef } from "effect"

/** How far a chain is. Each state of it is an object of its own. */
export interface Reached {
  /** Number of the newest item. */
  readonly number: number
  /** The last number that each replacement left in place, the earliest first (CP-4). */
  readonly kept: ReadonlyArray<number>
}

/** A reader's position. */
interface Place {
  /** Number of the item that it wants. */
  readonly next: number
  /** Replacements that it knows of. */
  readonly seen: number
  /** The chain's state at the reader's last poll, if that found nothing. */
  readonly vain: Reached | undefined
}

/** Waits until a reader has something to do: what it wants is there, or was replaced. */
export const awaitChainChange = (
  reached: SubscriptionRef.SubscriptionRef<Reached>,
  { next, seen, vain }: Place
): Effect.Effect<Reached> =>
  SubscriptionRef.changes(reached).pipe(
    Stream.filter((now) => now !== vain && (now.number >= next || now.kept.length > seen)),
    Stream.runHead,
    // The changes of a ref have no end.
    Effect.flatMap(Effect.fromOption),
    Effect.orDie
  )

export interface ChainOptions<A, E> {
  readonly reached: SubscriptionRef.SubscriptionRef<Reached>
  /** Reads some items from a number on, in order. */
  readonly page: (from: number) => Effect.Effect<ReadonlyArray<A>, E>
  readonly numberOf: (item: A) => number
  /**
   * Counts the replacements that there were when it is asked. A page that was read before may also belong to an earlier
   * chain.
   */
  readonly replacements: Effect.Effect<number, E>
}

/** The items from a number on, and then each new one. Readers set their own pace. */
export const streamChain = <A, E>(
  start: number,
  { numberOf, page, reached, replacements }: ChainOptions<A, E>
): Stream.Stream<A, E> =>
  Stream.unwrap(
    Effect.map(
      SubscriptionRef.get(reached),
      ({ kept }) =>
        Stream.paginate<Place, A, E>(
          { next: start, seen: kept.length, vain: undefined },
          (place) =>
            Effect.gen(function*() {
              const now = yield* awaitChainChange(reached, place)
              const next = Math.min(place.next, ...now.kept.slice(place.seen).map((last) => last + 1))
              const items = yield* page(next)
              const seen = now.kept.length
              // A page from behind a replacement that this reader has not seen yet may lie beyond the first replaced
              // item.
              const usable = items.length > 0 && (yield* replacements) === seen
              return usable
                ? [items, Option.some({ next: numberOf(items[items.length - 1]!) + 1, seen, vain: undefined })] as const
                : [[], Option.some({ next, seen, vain: now })] as const
            })
        )
    )
  )
