/**
 * Reads logs page by page, in ranges that the provider accepts. It is the entry to this folder, which reads L1's
 * history for all programs.
 *
 * - `PageSize.ts` chooses the number of blocks in a page.
 * - `Filters.ts` builds the request, for programs and for the probes of a provider.
 * - `OversizedBlocks.ts` skips a block that has too many logs.
 * - `Completeness.ts` decides whether a list of settlements and credits has a gap.
 * - `VerifiedPages.ts` emits pages only once they are known to be complete, and asks other providers after a gap.
 * - `ScanStart.ts` finds where such a check can begin.
 * - `Compared.ts` compares between providers the logs that cannot be checked.
 * - `LogRetention.ts` finds evidence that a provider keeps old logs.
 * - `FinalTip.ts` finds the last settled block as of an L1 block whose state is pruned.
 * - `Commands.ts` gives commands the blocks of a time, and their errors.
 *
 * Below it, `providers/LogReader.ts` compares the providers' answers, and detects logs that a provider has pruned.
 */
import { Duration, Effect, Option, Result, Stream } from "effect"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import { Attempts } from "../../../platform/telemetry/Retry.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import type { L1, L1Unavailable } from "../L1.ts"
import { l1Alarm, retryL1Forever } from "../AwaitL1.ts"
import { PageSize } from "./PageSize.ts"

/** One request for the events from block `from` to `to`, inclusive, in order. */
export type AskEvents<A, E = L1Unavailable> = (from: number, to: number) => Effect.Effect<ReadonlyArray<A>, E>

export interface EventPage<A> extends BlockRange {
  readonly events: ReadonlyArray<A>
}

/** Returns the first page of a range. A reader remembers the width that its provider accepts. */
export type PageReader<A, E = L1Unavailable> = (range: BlockRange) => Effect.Effect<EventPage<A>, E>

interface Paging<A, E> {
  readonly ask: AskEvents<A, E>
  readonly width: PageSize
  /** Whether the first page is the newest. */
  readonly isBackwards?: boolean
  /**
   * Handles a failed request: reduces the page size or waits, so that the next request can succeed. Fails to give up.
   */
  readonly refused: (error: E, blocks: number) => Effect.Effect<void, E>
}

/** Fetches the first page of a range, and retries with smaller pages until `refused` gives up. */
const firstPage = Effect.fnUntraced(function*<A, E>(
  { ask, isBackwards = false, refused, width }: Paging<A, E>,
  range: BlockRange
): Effect.fn.Return<EventPage<A>, E> {
  while (true) {
    const blocks = Math.min(width.blocks, range.to - range.from + 1)
    const from = isBackwards ? range.to - blocks + 1 : range.from
    const to = from + blocks - 1
    const found = yield* Effect.result(ask(from, to))
    if (Result.isSuccess(found)) {
      // A backward search has few requests, and none to spare for trying a wider range.
      if (!isBackwards) width.accept(blocks, to < range.to)
      return { from, to, events: found.success }
    }
    yield* refused(found.failure, blocks)
  }
})

/** Handles a failed request by reducing the page size. Fails if the page was a single block. */
const narrowing = (width: PageSize) => <E>(error: E, blocks: number): Effect.Effect<void, E> =>
  width.retreat() || width.narrow(blocks) ? Effect.void : Effect.fail(error)

/**
 * Creates a page reader that never waits. It fails as soon as a single block does, and then starts with a wide range
 * again.
 */
export const quickReader = <A, E>(ask: AskEvents<A, E>): PageReader<A, E> => {
  let width = new PageSize()
  const startAnew = Effect.sync(() => width = new PageSize())
  return (range) => Effect.tapError(firstPage({ ask, width, refused: narrowing(width) }, range), () => startAnew)
}

/** Where the events come from: all events of the `L1` service, or a part of them. */
export interface EventSource<A> extends Pick<L1["Service"], "latest"> {
  readonly events: AskEvents<A>
}

export interface ReaderLimits {
  /** The reader fails once a page has failed for this long. Default: never. */
  readonly patience?: Duration.Input
  /** The maximum number of blocks in a page. */
  readonly widest?: number | undefined
}

/** The delay after a failed request. */
const retryDelay = Duration.seconds(1)

/**
 * Creates a page reader that retries until the provider answers, and raises an alarm if a failure lasts. It fails if no
 * provider has the logs any more. With `patience`, it also fails on unusable logs, and when a single block still fails
 * after that time.
 *
 * If a request fails twice while the provider answers other requests, its range counts as too wide.
 */
export const retryingPageReader = <A>(
  source: EventSource<A>,
  { patience, widest }: ReaderLimits = {}
): PageReader<A> => {
  const attempts = new Attempts({ what: "read the contracts' events", alarm: l1Alarm })
  const width = new PageSize(widest)
  const l1Answers = patience === undefined ? retryL1Forever(source.latest, "read L1's newest block") : Effect.void

  return Effect.fnUntraced(function*(range) {
    const deadline = (yield* uptime) + Duration.toMillis(patience ?? Duration.infinity)
    let refusals = 0
    const refused = Effect.fnUntraced(function*(error: L1Unavailable, blocks: number) {
      if (error.historyMissing === true) return yield* error
      if (patience === undefined) yield* attempts.failed(error)
      if (width.retreat()) return
      if (error.tooLarge === true && width.narrow(blocks)) return
      const isHopeless = (yield* uptime) >= deadline && blocks === 1
      if (isHopeless || (patience !== undefined && error.logsUnusable === true)) return yield* error
      yield* Effect.sleep(retryDelay)
      // A single failure may be a coincidence.
      if (++refusals < 2) return
      yield* l1Answers
      yield* Effect.sleep(retryDelay)
      if (!width.narrow(blocks)) yield* Effect.sleep(Duration.times(retryDelay, Math.min(refusals, 8)))
    })
    return yield* firstPage({ ask: source.events, width, refused }, range)
  }, Effect.ensuring(attempts.ended))
}

/** Streams the pages of a range, oldest first. */
export const pagesOf = <A, E>(read: PageReader<A, E>, { from, to }: BlockRange): Stream.Stream<EventPage<A>, E> =>
  from > to ? Stream.empty : Stream.paginate(from, (next) =>
    Effect.map(read({ from: next, to }), (page) => {
      return [[page], page.to < to ? Option.some(page.to + 1) : Option.none()] as const
    }))

/** Fetches all events of a range into one array, for a caller that knows them to be few. */
export const collectEvents = <A, E>(read: PageReader<A, E>, range: BlockRange): Effect.Effect<ReadonlyArray<A>, E> =>
  Effect.map(Stream.runCollect(pagesOf(read, range)), (pages) => pages.flatMap(({ events }) => events))

/** Fetches all events of a range into one array, and retries until the provider answers. */
export const readEvents = <A>(source: EventSource<A>, from: number, to: number): ReturnType<AskEvents<A>> =>
  Effect.suspend(() => collectEvents(retryingPageReader(source), { from, to }))

export interface BackwardSearch<A> extends BlockRange {
  /** The maximum number of blocks in the first page, and in each page. Default: 2,000. */
  readonly firstWidth?: number
  readonly widest?: number
  /** The maximum number of requests, after which no page is begun. */
  readonly mostRequests: number
  readonly isEnough?: (events: ReadonlyArray<A>) => boolean
}

/** The newest part of a range, as far as it was read. */
export interface NewestEvents<A, E> extends EventPage<A> {
  /** Why the block before `from` cannot be read, if that has ended the search. */
  readonly failure?: E
}

/** Reads backwards from the newest block without waiting, and returns the events oldest first. */
export const readNewest = Effect.fnUntraced(function*<A, E>(
  ask: AskEvents<A, E>,
  { firstWidth = Infinity, from, isEnough, mostRequests, to, widest }: BackwardSearch<A>
): Effect.fn.Return<NewestEvents<A, E>> {
  const width = new PageSize(widest)
  let requests = 0
  const counted: AskEvents<A, E> = (first, last) => {
    requests++
    return ask(first, last)
  }
  const paging: Paging<A, E> = { ask: counted, width, isBackwards: true, refused: narrowing(width) }
  let found: EventPage<A> = { from: to + 1, to, events: [] }
  while (found.from > from && requests < mostRequests) {
    const oldest = requests === 0 ? Math.max(from, to - firstWidth + 1) : from
    const page = yield* Effect.result(firstPage(paging, { from: oldest, to: found.from - 1 }))
    if (Result.isFailure(page)) return { ...found, failure: page.failure }
    found = { from: page.success.from, to, events: page.success.events.concat(found.events) }
    if (isEnough?.(found.events) === true) break
  }
  return found
})

/** A range of blocks in viem's format. */
export interface LogRange {
  readonly fromBlock: bigint
  readonly toBlock: bigint
}

/**
 * `readNewest` for code that uses viem. Unless the search limits the width, it tries the whole range first. It rejects
 * if a single block fails.
 */
export const newestLogs = async <Log>(
  logsIn: (range: LogRange) => Promise<ReadonlyArray<Log>>,
  search: BackwardSearch<Log>
): Promise<ReadonlyArray<Log>> => {
  const ask: AskEvents<Log, unknown> = (from, to) =>
    Effect.tryPromise({ try: () => logsIn({ fromBlock: BigInt(from), toBlock: BigInt(to) }), catch: (error) => error })
  const { events, failure } = await Effect.runPromise(readNewest(ask, { widest: Infinity, ...search }))
  return failure === undefined ? events : Promise.reject(failure)
}

/** Whether a list has at least one element. A backward search uses it to stop at the first log. */
export const hasAny = ({ length }: ReadonlyArray<unknown>): boolean => length > 0
