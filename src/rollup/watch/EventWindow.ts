/**
 * Keeps the events of the newest L1 blocks, for shares and estimates.
 *
 * The window is read from its newest block backwards. So a provider with few logs or narrow ranges gives a shorter
 * window, where a forward reading would fail or make thousands of requests.
 */
import { Effect, Result } from "effect"
import type { L1Event } from "../../chains/l1/logs/Events.ts"
import type { L1Unavailable } from "../../chains/l1/L1.ts"
import type { LogSource } from "../../chains/l1/logs/LogRetention.ts"
import { readNewest } from "../../chains/l1/logs/Pages.ts"
import { logsIncomplete } from "../../chains/l1/logs/VerifiedPages.ts"
import { afterEvent, startCount, type Tip, withStored } from "../../chains/l1/logs/Completeness.ts"

/** The window's length in L1 blocks: a day of Ethereum. */
const windowBlocks = 7_200

/** The maximum number of events. Anyone can cause some of them, and beyond this number the window gets shorter. */
const maxEvents = 100_000

const mostRequests = 40

/** The number of blocks that are read again, because L1 may have replaced them, or their logs may have come late. */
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
  const isEnough = ({ length }: ReadonlyArray<L1Event>): boolean => length >= maxEvents
  const { events, failure, from } = yield* readNewest(source.events, {
    from: first,
    to: latest,
    mostRequests,
    isEnough
  })
  // A passing fault must not cost the known events, which are dropped if a gap remains.
  const mayPass = known.events.length > 0 && failure?.historyMissing !== true
  if (failure !== undefined && (from > latest || mayPass)) return yield* failure
  const kept = from > first ? [] : known.events.filter(({ at }) => at.block >= oldest && at.block < first)
  return { events: kept.concat(events).slice(-maxEvents), upTo: latest }
})

/**
 * Finds a gap between a window's settlements, or between them and L1's tip. Returns the first block in which it may be.
 */
const gapIn = (
  { events, upTo }: EventWindow,
  tip: Tip
): { readonly from: number; readonly reason: string } | undefined => {
  let count = startCount({}, 0)
  for (const event of events) {
    const next = afterEvent(count, event, undefined)
    if (Result.isFailure(next)) return { from: count.tipCheckedBefore, reason: next.failure }
    count = next.success
  }
  const atTip = withStored(count, { tip }, upTo)
  return Result.isFailure(atTip) ? { from: count.tipCheckedBefore, reason: atTip.failure } : undefined
}

/**
 * Like `advanceWindow`, but fails rather than return a window that lacks a settlement, or has a false one.
 *
 * @param sources all providers together, and then each one alone. After a gap, its blocks are read from each of them
 */
export const advanceWithoutGap = Effect.fnUntraced(function*(
  sources: ReadonlyArray<LogSource>,
  known: EventWindow,
  head: { readonly block: number; readonly tip: Tip }
): Effect.fn.Return<EventWindow, L1Unavailable> {
  const window = yield* advanceWindow(sources[0]!, known, head.block)
  const gap = gapIn(window, head.tip)
  if (gap === undefined) return window
  for (const source of sources) {
    const again = yield* Effect.result(advanceWindow(source, { ...window, upTo: gap.from }, head.block))
    if (Result.isSuccess(again) && gapIn(again.success, head.tip) === undefined) return again.success
  }
  return yield* logsIncomplete(gap.reason)
})
