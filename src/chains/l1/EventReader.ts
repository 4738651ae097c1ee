/**
 * Reads the contracts' events over any range of L1 blocks, in requests that the provider accepts.
 *
 * Providers refuse requests with too many blocks or too many logs, and have no common error code for it. So the reader
 * retries. If a request fails again although L1 answers other requests, the range is too wide. The reader narrows the
 * range (`LogWidth.ts`), then widens it by an eighth after each success.
 */
import { Duration, Effect, Result } from "effect"
import type { Condition } from "../../domain/Condition.ts"
import { Attempts, retryForever } from "../../platform/telemetry/Retry.ts"
import type { L1, L1Unavailable } from "./L1.ts"
import { narrowerThan, widths } from "./LogWidth.ts"

/** The most L1 blocks per request. */
const [widest] = widths

/** Number of full ranges that must succeed before the reader tries a wider one again after a refusal: initial and highest value. */
const caution = { first: 4, most: 32 }

/** Delay after a refusal. */
const rest = Duration.seconds(1)

/** The alarm for a request to L1 that keeps failing. */
export const l1Alarm = ({ message }: L1Unavailable): Condition => ({ _tag: "L1Unavailable", reason: message })

/**
 * Repeats a request until L1 answers, after a quarter second at first and every ten seconds at most.
 *
 * @param what completes "cannot …"
 */
export const untilAnswered = <A>(request: Effect.Effect<A, L1Unavailable>, what: string): Effect.Effect<A> =>
  retryForever(request, { what, alarm: l1Alarm, pause: { first: "250 millis", longest: "10 seconds" } })

/** Where the events come from: all events of the `L1` service, or a part of them. */
export interface EventSource<A> extends Pick<L1["Service"], "latest"> {
  /** The events from block `from` to `to`, inclusive, in order. */
  readonly events: (from: number, to: number) => Effect.Effect<ReadonlyArray<A>, L1Unavailable>
}

/** A reader retries until L1 answers, and reports a failure that lasts. It fails only if no provider has the logs any more. */
export interface EventReader<A> {
  /** Reads the events from block `from` on, up to `last` at most. Returns them with the last block that was read. */
  readonly read: (from: number, last: number) => Effect.Effect<{ readonly events: ReadonlyArray<A>; readonly upTo: number }, L1Unavailable>
  /** Reads all events from block `from` to `last`, inclusive. */
  readonly readAll: (from: number, last: number) => Effect.Effect<ReadonlyArray<A>, L1Unavailable>
}

/** Makes a reader, which remembers the range that the provider accepts. */
export const makeEventReader = <A>(l1: EventSource<A>): EventReader<A> => {
  const attempts = new Attempts({ what: "read the contracts' events", alarm: l1Alarm })
  let width: number = widest
  /** The last accepted width, while a wider one is being tried. */
  let proven: number | undefined
  let widestAccepted = 0
  let refusals = 0
  let accepted = 0
  let acceptedBeforeTrying = 1

  const answered = (full: boolean) => {
    refusals = 0
    if (proven !== undefined) acceptedBeforeTrying = 1
    proven = undefined
    if (!full || width === widest || ++accepted < acceptedBeforeTrying) return
    accepted = 0
    proven = width
    width = Math.min(widest, Math.ceil(width * 9 / 8))
  }

  const refused = Effect.fnUntraced(function*(blocks: number, { tooLarge }: L1Unavailable) {
    if (proven !== undefined) {
      width = proven
      proven = undefined
      accepted = 0
      acceptedBeforeTrying = Math.min(Math.max(caution.first, 2 * acceptedBeforeTrying), caution.most)
      return
    }
    if (tooLarge !== true || blocks === 1) {
      yield* Effect.sleep(rest)
      // A single failure may be a coincidence.
      if (++refusals < 2) return
      yield* untilAnswered(l1.latest, "read L1's newest block")
      yield* Effect.sleep(rest)
    }
    const narrower = narrowerThan(blocks, widestAccepted)
    // A single block is not too wide, so its failure has another cause.
    if (narrower === undefined) return yield* Effect.sleep(Duration.times(rest, Math.min(refusals, 8)))
    width = narrower
    acceptedBeforeTrying = 1
  })

  const read: EventReader<A>["read"] = Effect.fnUntraced(function*(from, last) {
    while (true) {
      const upTo = Math.min(from + width - 1, last)
      const found = yield* Effect.result(l1.events(from, upTo))
      if (Result.isSuccess(found)) {
        widestAccepted = Math.max(widestAccepted, upTo - from + 1)
        answered(upTo < last)
        return { events: found.success, upTo }
      }
      if (found.failure.historyMissing === true) return yield* found.failure
      yield* attempts.failed(found.failure)
      yield* refused(upTo - from + 1, found.failure)
    }
  }, Effect.ensuring(attempts.ended))

  const readAll: EventReader<A>["readAll"] = Effect.fnUntraced(function*(from, last) {
    const all: Array<A> = []
    for (let next = from; next <= last;) {
      const { events, upTo } = yield* read(next, last)
      for (const event of events) all.push(event)
      next = upTo + 1
    }
    return all
  })

  return { read, readAll }
}

/** Reads all events from block `from` to `last`, inclusive. Fails only if no provider has them any more. */
export const readEvents = <A>(source: EventSource<A>, from: number, last: number): Effect.Effect<ReadonlyArray<A>, L1Unavailable> =>
  Effect.suspend(() => makeEventReader(source).readAll(from, last))
