/**
 * Reads settlements and credits, and emits a page only once later events or the contracts' state confirm that it is
 * complete (`Completeness.ts`).
 *
 * After a gap, it reads the unconfirmed pages again from each provider alone. So one honest provider suffices.
 *
 * Example: the first provider answers for blocks 2,000 to 3,999 with an empty list. The first settlement of the next
 * page does not continue the last one, so neither page is emitted. The second provider's pages fit, and are emitted.
 */
import { Array, type Duration, Effect, Result, Stream } from "effect"
import type { Address } from "../../../domain/Hash.ts"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import { retry } from "../../../platform/telemetry/Retry.ts"
import type { L1Event } from "./Events.ts"
import { type L1, L1Unavailable } from "../L1.ts"
import { l1Backoff } from "../AwaitL1.ts"
import { crossCheckPage } from "./Compared.ts"
import { type AskEvents, type EventPage, collectEvents, type PageReader, retryingPageReader } from "./Pages.ts"
import * as Tallies from "./Completeness.ts"
import type { Checked, RunningTotals, ContractTotals } from "./Completeness.ts"

type Read<A> = Effect.Effect<A, L1Unavailable>

/** A provider, or all providers together, with the page reader for it. */
export interface PageSource<Source> {
  readonly source: Source
  readonly read: PageReader<L1Event>
}

/** How long a page may fail before the next provider is asked, or a command gives up. */
const pageTimeout: Duration.Input = "20 seconds"

/**
 * Creates a retrying page reader for each source.
 *
 * @param sources all providers together, and then each one alone
 */
export const makePageSources = <Source>(
  latest: L1["Service"]["latest"],
  sources: ReadonlyArray<Source>,
  eventsIn: (source: Source) => AskEvents<L1Event>,
  widest?: number
): ReadonlyArray<PageSource<Source>> => {
  return sources.map((source) => ({
    source,
    read: retryingPageReader({ latest, events: eventsIn(source) }, { patience: pageTimeout, widest })
  }))
}

/** The L1 block at which a check for missing logs begins. */
export interface ScanStart {
  readonly from: number
  /** The contracts' totals before that block. */
  readonly tally: ContractTotals
}

/** Which logs to read, and how to check that none is missing. */
export interface HistoryQuestion<Source> {
  readonly witnesses: ReadonlyArray<PageSource<Source>>
  readonly provesSettlements: boolean
  /** The account whose credits are checked, if any. */
  readonly account: Address | undefined
  /** Finds where to begin. It is called again after a gap, because its result may depend on logs. */
  readonly opening: (source: Source) => Read<ScanStart>
  readonly to: number
  /** What the contracts store after a block. Empty if no provider keeps that state. */
  readonly storedAt: (block: number) => Read<ContractTotals>
  /** How often all providers are asked again before a gap fails the reading. */
  readonly retries: number
  /** Receives the contracts' totals after each confirmed page, before the first of those pages is emitted. */
  readonly onProven?: (block: number, tally: ContractTotals) => void
}

/** A page of events that has passed the check for missing logs. */
export interface ProvenPage extends EventPage<L1Event> {
  /** The running totals before its first block, and after its last one. */
  readonly before: RunningTotals
  readonly after: RunningTotals
  /** The blocks whose credits could not be checked. They were compared between providers, or come from a single one. */
  readonly unproven: ReadonlyArray<BlockRange>
  /** Whether the next page needs further requests. */
  readonly endsProof: boolean
}

/** A page that waits until later events confirm it. */
interface HeldPage extends BlockRange, Pick<ProvenPage, "before" | "after"> {
  readonly size: number
  /** Undefined if the events were too many to keep. They are then read again. */
  readonly events: ReadonlyArray<L1Event> | undefined
}

/** The maximum number of events that wait in memory. */
const maxHeldEvents = 50_000

/** The number of blocks between two reads of an archive provider's state, which confirms the pages so far. */
const blocksPerStateCheck = 1_000

/** Returns the `L1Unavailable` error for logs with a gap or a contradiction, marked `logsUnusable`. */
export const logsIncomplete = (reason: string): L1Unavailable => {
  return new L1Unavailable({ operation: "eth_getLogs", reason, logsUnusable: true })
}

/** Returns the totals of a passed check, or fails with a `logsUnusable` error that describes the gap. */
const orGap = (checked: Checked): Read<RunningTotals> => Effect.mapError(Effect.fromResult(checked), logsIncomplete)

/** Whether a read failed because the provider's logs are incomplete or cannot be true. */
const isGap = ({ logsUnusable }: L1Unavailable): boolean => logsUnusable === true

/** Reads pages, holds them until they are confirmed, and retries with other providers after a gap. */
class GapChecker<Source> {
  readonly #question: HistoryQuestion<Source>
  /** The last page that was emitted. */
  #given: Pick<HeldPage, "to" | "after"> | undefined
  #held: Array<HeldPage> = []
  #heldEvents = 0
  /** The block from which on the state is asked for again. */
  #storedFrom: number | undefined
  #endsWithProof: boolean | undefined

  constructor(question: HistoryQuestion<Source>) {
    this.#question = question
  }

  /** Reads on until some pages are confirmed, and returns them. */
  get next(): Read<{ readonly pages: Stream.Stream<ProvenPage, L1Unavailable>; readonly isLast: boolean }> {
    return Effect.map(this.#tryEachSource((witness) => this.#readUntilConfirmed(witness)), ({ pages, unproven }) => {
      const unprovenIn = (page: BlockRange) => unproven.filter(({ from, to }) => from <= page.to && page.from <= to)
      for (const page of pages) {
        const tally = Tallies.tallyOf(page.after)
        this.#question.onProven?.(page.to, unprovenIn(page).length === 0 ? tally : { tip: tally.tip })
      }
      const given = Stream.mapEffect(
        Stream.fromArray(pages).pipe(Stream.rechunk(1)),
        (page) =>
          Effect.map(this.#eventsOf(page), (events): ProvenPage => {
            return { ...page, events, unproven: unprovenIn(page), endsProof: page === pages.at(-1) }
          })
      )
      return { pages: given, isLast: (pages.at(-1)?.to ?? Infinity) >= this.#question.to }
    })
  }

  /**
   * Runs `attempt` with all providers together, and after a gap with each one alone. Only a gap from all together is
   * reported.
   */
  #tryEachSource<A>(attempt: (witness: PageSource<Source>) => Read<A>): Read<A> {
    const { retries, witnesses } = this.#question
    const [together, ...alone] = witnesses.map((witness) => Effect.suspend(() => attempt(witness)))
    const round = Effect.catchIf(together!, isGap, (gap) => Effect.firstSuccessOf([...alone, Effect.fail(gap)]))
    return retry(round, { what: "read complete logs", pause: l1Backoff, times: retries, while: isGap })
  }

  /** Reads pages from one source until the oldest held ones are confirmed, and returns those. */
  #readUntilConfirmed(
    { read, source }: PageSource<Source>
  ): Read<{ pages: Array<HeldPage>; unproven: RunningTotals["unproven"] }> {
    return Effect.gen({ self: this }, function*() {
      const { account, provesSettlements, to } = this.#question
      let last = this.#held.at(-1) ?? this.#given ?? (yield* this.#open(source))
      while (last.to < to) {
        const found = yield* read({ from: last.to + 1, to })
        const page = yield* this.#hold(yield* this.#comparedIfUnprovable(found, last.after), last.after)
        last = page
        const { creditCheckedBefore, tipCheckedBefore } = page.after
        const checkedBefore = Math.min(
          provesSettlements ? tipCheckedBefore : Infinity,
          account === undefined ? Infinity : creditCheckedBefore
        )
        const [pages, rest] = Array.span(this.#held, (each) => page.to === to || each.to < checkedBefore)
        if (pages.length === 0) continue
        this.#keep(rest)
        this.#given = pages.at(-1)
        return { pages, unproven: page.after.unproven }
      }
      return { pages: [], unproven: [] }
    }).pipe(Effect.tapError(() => Effect.sync(() => this.#keep([]))))
  }

  /** Finds where the scan begins, and returns the L1 block before that point with the initial running totals. */
  #open(source: Source): Read<Pick<HeldPage, "to" | "after">> {
    return Effect.map(this.#question.opening(source), ({ from, tally }) => {
      this.#storedFrom = from + blocksPerStateCheck - 1
      return { to: from - 1, after: Tallies.startCount(tally, from) }
    })
  }

  /** Compares a page between providers if the running totals cannot confirm it. */
  #comparedIfUnprovable(page: EventPage<L1Event>, { isExact, tip }: RunningTotals): Read<EventPage<L1Event>> {
    const { account, provesSettlements, witnesses } = this.#question
    const isProvable = (account === undefined || isExact) && (!provesSettlements || tip !== undefined)
    const [together, ...alone] = witnesses.map(({ read }) => read)
    return isProvable ? Effect.succeed(page) : crossCheckPage(page, together!, alone)
  }

  /** Replaces the pages that wait for confirmation, and recounts their events. */
  #keep(pages: Array<HeldPage>): void {
    this.#held = pages
    this.#heldEvents = pages.reduce((sum, { size }) => sum + size, 0)
  }

  /** Adds a page's events to the running totals, and holds the page until it is confirmed. Fails on a gap. */
  #hold({ events, from, to }: EventPage<L1Event>, before: RunningTotals): Read<HeldPage> {
    return Effect.gen({ self: this }, function*() {
      const question = this.#question
      const counted = yield* orGap(Tallies.afterEvents(before, events, question.account))
      let after = yield* orGap(Tallies.withStored(counted, yield* this.#storedAt(to), to))
      const isFull = this.#heldEvents + events.length > maxHeldEvents
      // Reading twice pays only if the page is sure to be confirmed later.
      if (isFull) this.#endsWithProof ??= (yield* question.storedAt(question.to)).credit !== undefined
      const isHopeless = isFull && this.#endsWithProof === false
      if ((to === question.to || isHopeless) && after.creditCheckedBefore <= to) after = Tallies.withUnproven(after, to)
      const page = { from, to, before, after, size: events.length, events: isFull && !isHopeless ? undefined : events }
      this.#held.push(page)
      this.#heldEvents += page.size
      return page
    })
  }

  /**
   * Reads the contracts' totals after the last block, and about every 1,000 blocks while the provider has old state.
   * Returns no totals otherwise.
   */
  #storedAt(block: number): Read<ContractTotals> {
    const { storedAt, to } = this.#question
    if (block === to) return storedAt(block)
    if (block < (this.#storedFrom ?? Infinity)) return Effect.succeed({})
    return Effect.map(Effect.orElseSucceed(storedAt(block), (): ContractTotals => ({})), (stored) => {
      const isArchive = stored.tip !== undefined || stored.credit !== undefined
      this.#storedFrom = isArchive ? block + blocksPerStateCheck : undefined
      return stored
    })
  }

  /**
   * Returns a held page's events, and reads them again if they were dropped. They must be as many as before, and lead
   * to the same totals.
   */
  #eventsOf(page: HeldPage): Read<ReadonlyArray<L1Event>> {
    if (page.events !== undefined) return Effect.succeed(page.events)
    const isSame = (events: ReadonlyArray<L1Event>): boolean =>
      Tallies.afterEvents(page.before, events, this.#question.account).pipe(
        Result.flatMap((count) => Tallies.withStored(count, Tallies.tallyOf(page.after), page.to)),
        (checked) => Result.isSuccess(checked) && events.length === page.size
      )
    const changed = (): L1Unavailable => logsIncomplete(`its logs of L1 blocks ${page.from} to ${page.to} have changed`)
    return this.#tryEachSource(({ read }) => Effect.filterOrFail(collectEvents(read, page), isSame, changed))
  }
}

/** Streams the confirmed pages up to a block, oldest first. Fails with `logsUnusable` if a gap lasts. */
export const verifiedPages = <Source>(question: HistoryQuestion<Source>): Stream.Stream<ProvenPage, L1Unavailable> =>
  Stream.suspend(() => {
    const proof = new GapChecker(question)
    const batches = Stream.takeUntil(Stream.fromEffectRepeat(proof.next), ({ isLast }) => isLast)
    return Stream.flatMap(batches, ({ pages }) => pages)
  })
