/**
 * Reads a prover's events of a period, page by page, and checks that no credit is missing (`logs/VerifiedPages.ts`).
 *
 * Without an archive, that check needs the whole time between two claims. So the reading begins at the last claim
 * before the period, and continues to the first claim after it, or to L1's newest block.
 */
import { Effect, Result, Stream } from "effect"
import { pad, type PublicClient } from "viem"
import type { Address } from "../../../domain/Hash.ts"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import { topicsOf } from "../logs/EventDecoder.ts"
import type { L1Event } from "../logs/Events.ts"
import type { ReadEvents } from "../L1.ts"
import { commandRetries, explainFailure, type History, type HistoryFailure, requireAllLogs } from "../logs/Commands.ts"
import { aloneOrAll, skipRefusedBlocks } from "../logs/OversizedBlocks.ts"
import type { LogFilter } from "../logs/Filters.ts"
import { openingAtClaim } from "../logs/ScanStart.ts"
import type { EventPage } from "../logs/Pages.ts"
import { type ScanStart, type ProvenPage, verifiedPages, makePageSources } from "../logs/VerifiedPages.ts"
import { afterEvents, type ContractTotals, tallyOf } from "../logs/Completeness.ts"
import { blockAt, latestBlock } from "../viem/Reading.ts"
import { depositsAt } from "./Holdings.ts"
import { subject, withShorterPeriod } from "./Period.ts"

/**
 * A prover's events in a range of blocks. A `LogsSkipped` among them stands for a block with more events than a
 * provider returns.
 */
export interface AccountPage extends EventPage<L1Event>, Pick<ProvenPage, "unproven"> {
  /** The credit in the vault before and after the page, where the logs or the state tell it. */
  readonly creditBefore: bigint | undefined
  readonly creditAfter: bigint | undefined
}

/** The part of a page that is in a range. */
const clipPage = (page: ProvenPage, range: BlockRange, prover: Address): AccountPage => {
  const from = Math.max(page.from, range.from)
  const to = Math.min(page.to, range.to)
  const creditBefore = (block: number): bigint | undefined => {
    if (block > page.to) return tallyOf(page.after).credit
    const earlier = page.events.filter(({ at }) => at.block < block)
    return tallyOf(Result.getOrThrow(afterEvents(page.before, earlier, prover))).credit
  }
  return {
    from,
    to,
    events: page.events.filter(({ at }) => from <= at.block && at.block <= to),
    unproven: page.unproven.map((each) => ({ from: Math.max(each.from, from), to: Math.min(each.to, to) }))
      .filter((each) => each.from <= each.to),
    creditBefore: creditBefore(from),
    creditAfter: creditBefore(to + 1)
  }
}

/** The logs that hold a prover's credits, claims and paid debts, and perhaps further events. */
export interface EventSelection {
  readonly filters: ReadonlyArray<LogFilter>
  /** The same logs in more requests, for a block that has too many for one answer. Default: `filters`. */
  readonly splitFilters?: ReadonlyArray<LogFilter>
  /** Whether an event of those filters is wanted. */
  readonly isWanted: (event: L1Event) => boolean
}

/** Returns the log filter for the vault's `Claimed` events of one prover. */
const claimsFilter = ({ deployment }: History, prover: Address): LogFilter => {
  return { address: [deployment.vault], topics: [topicsOf(["Claimed"])[0]!, pad(prover)] }
}

/**
 * Returns the filters for a prover's credits, paid debts and claims. Each kind has its own filter, because a block with
 * many paid debts has as many credits, and both together may exceed a provider's limit.
 */
const selectCredits = (history: History, prover: Address): EventSelection => {
  const address = [history.deployment.vault]
  const credits = (["Credited", "DebtPaid"] as const).map((kind) => {
    return { address, topics: [topicsOf([kind]), null, pad(prover)] }
  })
  return { filters: [...credits, claimsFilter(history, prover)], isWanted: () => true }
}

/**
 * Streams a prover's events of a period, in pages that are checked for missing credits. Fails if the providers lack the
 * logs, or keep leaving some out.
 */
export const accountPages = (
  history: History,
  prover: Address,
  period: BlockRange,
  { filters, isWanted, splitFilters }: EventSelection = selectCredits(history, prover)
): Stream.Stream<AccountPage, HistoryFailure> => {
  const { client, deployment, filtered, latest, registry, sources } = history
  const range = { from: Math.max(period.from, deployment.block), to: period.to }
  if (range.from > range.to) return Stream.empty
  const claims = claimsFilter(history, prover)

  const readSelected = (source: PublicClient, blocks: BlockRange): ReturnType<ReadEvents> => {
    const joined = filtered(source, filters, blocks)
    if (splitFilters === undefined || blocks.from < blocks.to) return joined
    return Effect.catch(joined, (error) => error.mayPass ? Effect.fail(error) : filtered(source, splitFilters, blocks))
  }

  // The scarce kinds are asked for only to see whether the providers have a block that they refuse.
  const eventsIn = (source: PublicClient): ReadEvents => (from, to, kinds) =>
    kinds === undefined
      ? Effect.map(readSelected(source, { from, to }), (events) => events.filter(isWanted))
      : registry.events(from, to, kinds)
  const together = skipRefusedBlocks({ block: (number) => blockAt(client, number), events: eventsIn(client) })

  const storedAt = (block: number): Effect.Effect<ContractTotals> => {
    return Effect.map(depositsAt(history, prover, block), (deposits) => ({ credit: deposits?.vault }))
  }

  const opening = Effect.fnUntraced(function*(source: PublicClient): Effect.fn.Return<ScanStart> {
    const tally = yield* storedAt(range.from - 1)
    if (tally.credit !== undefined) return { from: range.from, tally }
    const search = { block: range.from, latest: latest.number }
    return yield* openingAtClaim(registry, (from, to) => filtered(source, [claims], { from, to }), search)
  })

  const pages = verifiedPages({
    witnesses: makePageSources(latestBlock(client), sources, (source) => {
      return source === client ? together : aloneOrAll(eventsIn(source), together)
    }),
    provesSettlements: false,
    account: prover,
    opening,
    to: latest.number,
    storedAt,
    retries: commandRetries
  })
  const deploymentIsShown = range.from === deployment.block ? requireAllLogs(history, subject) : Effect.void
  return pages.pipe(
    Stream.takeUntil(({ to }) => to >= range.to),
    Stream.filter(({ to }) => to >= range.from),
    Stream.map((page) => clipPage(page, range, prover)),
    Stream.catch((error) => Stream.fromEffect(explainFailure(history, range.from, subject)(error))),
    (checked) => Stream.unwrap(Effect.as(deploymentIsShown, checked)),
    Stream.mapError((error) => error._tag === "LogsMissing" ? withShorterPeriod(history)(error) : error)
  )
}
