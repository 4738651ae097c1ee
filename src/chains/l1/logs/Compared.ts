/**
 * Compares a page of logs between providers, where the contracts' totals cannot show that it is complete.
 *
 * The pool compares old logs too, but leaves out a provider that refuses the range. So each provider is read in its own
 * ranges. A block on which they differ is then read from all at once, and their receipts decide (`LogReader.ts`).
 */
import { Effect, Option } from "effect"
import type { L1Event } from "./Events.ts"
import type { L1Unavailable } from "../L1.ts"
import { type EventPage, collectEvents, type PageReader } from "./Pages.ts"

type Page = EventPage<L1Event>

/** How long to wait for one provider's page. A provider that fails or is slower is left out of the comparison. */
const providerTimeout = "15 seconds"

/** Groups events by their L1 block number. */
const byBlock = (events: ReadonlyArray<L1Event>): Map<number, Array<L1Event>> => {
  return Map.groupBy(events, ({ at }) => at.block)
}

/** Serialises events as JSON, with bigints as strings, so that two providers' lists can be compared. */
const textOf = (events: ReadonlyArray<L1Event> = []): string => {
  return JSON.stringify(events, (_, value: unknown) => typeof value === "bigint" ? `${value}` : value)
}

/**
 * Reads a page again from each provider alone, and replaces the events of each block on which they differ with the
 * events that all providers together return.
 */
export const crossCheckPage = Effect.fnUntraced(function*(
  page: Page,
  together: PageReader<L1Event>,
  alone: ReadonlyArray<PageReader<L1Event>>
): Effect.fn.Return<Page, L1Unavailable> {
  if (alone.length === 0) return page
  const blocks = byBlock(page.events)
  const readAlone = (read: PageReader<L1Event>) =>
    Effect.option(Effect.timeout(collectEvents(read, page), providerTimeout))
  const answers = (yield* Effect.forEach(alone, readAlone, { concurrency: "unbounded" })).flatMap(Option.toArray)
  const disputed = answers.map(byBlock).flatMap((other) => {
    const numbers = [...new Set([...blocks.keys(), ...other.keys()])]
    return numbers.filter((block) => textOf(blocks.get(block)) !== textOf(other.get(block)))
  })
  for (const block of new Set(disputed)) blocks.set(block, [...(yield* together({ from: block, to: block })).events])
  return { ...page, events: [...blocks].toSorted(([one], [other]) => one - other).flatMap(([, events]) => events) }
})
