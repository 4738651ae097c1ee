/**
 * Keeps the events of the newest L1 blocks, for shares and estimates.
 *
 * The window is read from its newest block backwards. So a provider with few logs or narrow ranges gives a shorter
 * window, where `EventReader` would fail or make thousands of requests.
 */
import { Effect, Result } from "effect"
import type { L1Event } from "../../chains/l1/Events.ts"
import type { L1Unavailable } from "../../chains/l1/L1.ts"
import type { LogSource } from "../../chains/l1/LogDepth.ts"
import { narrowerThan, widths } from "../../chains/l1/LogWidth.ts"

/** A day of Ethereum. */
const windowBlocks = 7_200

/** Strangers can cause some of the events. Beyond this number, the window gets shorter. */
const mostEvents = 100_000

const mostRequests = 40

/** So many blocks are read again, because L1 may have replaced them, or their logs may have come late. */
const overlap = 5

export interface EventWindow {
  /** Oldest first. */
  readonly events: ReadonlyArray<L1Event>
  /** The newest L1 block that was read. */
  readonly upTo: number
}

export const emptyWindow: EventWindow = { events: [], upTo: -1 }

/** Returns the window up to a block. Fails if a later attempt may get more. */
export const advanceWindow = Effect.fnUntraced(function*(
  source: LogSource,
  known: EventWindow,
  latest: number
): Effect.fn.Return<EventWindow, L1Unavailable> {
  const oldest = Math.max(source.deployedAt, latest - windowBlocks)
  const first = Math.max(oldest, Math.min(known.upTo, latest) - overlap + 1)
  let read: ReadonlyArray<L1Event> = []
  let to = latest
  let width: number | undefined = widths[0]
  for (let requests = 0; to >= first && width !== undefined && requests < mostRequests; requests++) {
    if (read.length >= mostEvents) break
    const blocks: number = Math.min(width, to - first + 1)
    const answer = yield* Effect.result(source.events(to - blocks + 1, to))
    if (Result.isSuccess(answer)) {
      read = answer.success.concat(read)
      to -= blocks
      continue
    }
    width = narrowerThan(blocks)
    // A passing fault must not cost the known events, which are dropped if a gap remains.
    const mayPass = known.events.length > 0 && answer.failure.historyMissing !== true
    if (width === undefined && (to === latest || mayPass)) return yield* answer.failure
  }
  const kept = to >= first ? [] : known.events.filter(({ at }) => at.block >= oldest && at.block < first)
  return { events: kept.concat(read).slice(-mostEvents), upTo: latest }
})
