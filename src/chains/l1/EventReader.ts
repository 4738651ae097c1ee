/**
 * Reads the contracts' events over any range of L1 blocks, in requests that the provider accepts, as fast as it accepts them.
 *
 * Providers refuse requests with too many blocks, too many logs, or too many requests per second, and have no common error code for it. So
 * the reader finds the cause by retrying:
 * - If the same request succeeds a little later, it came too soon. The reader then waits longer between requests.
 * - If it fails again although L1 answers other requests, the range is too wide. The reader halves it, then widens it by an eighth after
 *   each success.
 */
import { Duration, Effect, Option, Schedule } from "effect"
import type { L1, L1Unavailable } from "./L1.ts"

/** The most L1 blocks per request. */
const widest = 2_000

/** Number of full ranges that must succeed before the reader tries a wider one again after a refusal: initial and highest value. */
const caution = { first: 4, most: 32 }

/** Delay after a refusal. It is long enough for providers that count requests per second. */
const rest = Duration.seconds(1)

/** Delay between requests after one that came too soon, in milliseconds, and the factor by which each later success reduces it. */
const pauses = { first: 50, most: 2_000, kept: 0.95 }

/** Retries without limit, after a quarter second at first and every ten seconds at most. */
export const untilAnswered = Schedule.min([Schedule.exponential("250 millis"), Schedule.spaced("10 seconds")])

/** Where the events come from: all events of the `L1` service, or a part of them. */
export interface EventSource<A> extends Pick<L1["Service"], "latest"> {
  /** The events from block `from` to `to`, inclusive, in order. */
  readonly events: (from: number, to: number) => Effect.Effect<ReadonlyArray<A>, L1Unavailable>
}

export interface EventReader<A> {
  /** Reads the events from block `from` on, up to `last` at most. Returns them with the last block that was read. Retries until L1 answers. */
  readonly read: (from: number, last: number) => Effect.Effect<{ readonly events: ReadonlyArray<A>; readonly upTo: number }>
}

/** Makes a reader, which remembers the range and the rate that the provider accepts. */
export const makeEventReader = <A>(l1: EventSource<A>): EventReader<A> => {
  let width = widest
  /** The last accepted width, while a wider one is being tried. */
  let proven: number | undefined
  let refusals = 0
  let accepted = 0
  let acceptedBeforeTrying = 1
  /** Delay before each request, in milliseconds. */
  let pause = 0

  const answered = (full: boolean) => {
    pause = refusals > 0 ? Math.min(Math.max(pauses.first, 2 * pause), pauses.most) : pause < 1 ? 0 : pause * pauses.kept
    refusals = 0
    if (proven !== undefined) acceptedBeforeTrying = 1
    proven = undefined
    if (!full || width === widest || ++accepted < acceptedBeforeTrying) return
    accepted = 0
    proven = width
    width = Math.min(widest, Math.ceil(width * 9 / 8))
  }

  const refused = Effect.gen(function*() {
    if (proven !== undefined) {
      width = proven
      proven = undefined
      accepted = 0
      acceptedBeforeTrying = Math.min(Math.max(caution.first, 2 * acceptedBeforeTrying), caution.most)
      return
    }
    yield* Effect.sleep(rest)
    // A single failure may be a coincidence.
    if (++refusals < 2) return
    yield* l1.latest.pipe(Effect.retry(untilAnswered), Effect.orDie)
    yield* Effect.sleep(rest)
    width = Math.max(1, Math.floor(width / 2))
    acceptedBeforeTrying = 1
  })

  return {
    read: Effect.fnUntraced(function*(from, last) {
      while (true) {
        const upTo = Math.min(from + width - 1, last)
        const found = yield* Effect.option(Effect.delay(l1.events(from, upTo), pause))
        if (Option.isSome(found)) {
          answered(upTo < last)
          return { events: found.value, upTo }
        }
        yield* refused
      }
    })
  }
}

/** Reads all events from block `from` to `last`, inclusive. */
export const readEvents = Effect.fnUntraced(function*<A>(source: EventSource<A>, from: number, last: number): Effect.fn.Return<ReadonlyArray<A>> {
  const reader = makeEventReader(source)
  const all: Array<A> = []
  for (let next = from; next <= last;) {
    const { events, upTo } = yield* reader.read(next, last)
    for (const event of events) all.push(event)
    next = upTo + 1
  }
  return all
})
