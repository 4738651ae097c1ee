/**
 * Finds evidence that L1's providers keep old logs.
 *
 * Providers delete the oldest logs first. So one that shows an event also has all later ones. The reverse does not
 * hold: a rollup may have had no event. That logs are gone follows only from a provider's refusal, or from a gap.
 */
import { Effect, Option, Stream } from "effect"
import type { CheckpointRegistered } from "./Events.ts"
import type { L1, L1Unavailable } from "../L1.ts"
import { type AskEvents, pagesOf, quickReader, readNewest } from "./Pages.ts"

/** A reader of the rollup's events. They must include those of registered checkpoints. */
export type LogSource = Pick<L1["Service"], "deployedAt" | "events">

/**
 * The minimum extent of the search for the genesis checkpoint, in pages and in blocks. The contracts that are deployed
 * first emit no events.
 */
const genesisSearch = { pages: 12, blocks: 120 }

/** Returns a function that fetches only the `CheckpointRegistered` events of a range of L1 blocks. */
export const checkpointsIn = ({ events }: Pick<LogSource, "events">): AskEvents<CheckpointRegistered> => (from, to) =>
  Effect.map(events(from, to, ["CheckpointRegistered"]), (found) => {
    return found.filter((event) => event._tag === "CheckpointRegistered")
  })

/** The event of the rollup's first checkpoint, as a provider has returned it. */
export interface Genesis {
  readonly event: CheckpointRegistered
  /** The number of blocks in the request that returned it. */
  readonly width: number
}

/** Searches the logs for the rollup's first checkpoint. Returns undefined if the providers do not return it. */
export const findGenesis = (source: LogSource, latest: number): Effect.Effect<Genesis | undefined, L1Unavailable> =>
  pagesOf(quickReader(checkpointsIn(source)), { from: source.deployedAt, to: latest }).pipe(
    Stream.takeUntil(({ events, to }, index) => {
      return events.length > 0 || (index + 1 >= genesisSearch.pages && to >= source.deployedAt + genesisSearch.blocks)
    }),
    Stream.runLast,
    Effect.map(Option.getOrUndefined),
    Effect.map((page) => {
      const event = page?.events.find(({ checkpoint }) => BigInt(checkpoint.parent) === 0n)
      return page && event && { event, width: page.to - page.from + 1 }
    }),
    Effect.catchIf(({ historyMissing }) => historyMissing === true, () => Effect.undefined)
  )

/** Whether the providers show a checkpoint up to a block, and so have all logs after it. False proves nothing. */
export const showsLogsUpTo = Effect.fnUntraced(function*(
  source: LogSource,
  block: number,
  latest: number
): Effect.fn.Return<boolean> {
  const search = { from: source.deployedAt, to: block, mostRequests: 1 }
  if ((yield* readNewest(checkpointsIn(source), search)).events.length > 0) return true
  return (yield* Effect.orElseSucceed(findGenesis(source, latest), () => undefined)) !== undefined
})

/**
 * Whether pruning explains a lasting failure to read the logs from a block on.
 *
 * A provider that answers for pruned logs with an empty list is found out by the header of a block that has logs
 * (`providers/LogReader.ts`). Most blocks of a development chain have none. There, a gap counts as pruning if the
 * provider shows newer checkpoints, and no older one.
 */
export const isPruned = Effect.fnUntraced(function*(
  source: LogSource & Pick<L1["Service"], "isDevelopment">,
  { historyMissing, logsUnusable }: L1Unavailable,
  from: number,
  latest: number
): Effect.fn.Return<boolean> {
  if (historyMissing === true) return true
  if (logsUnusable !== true || source.isDevelopment !== true) return false
  return !(yield* showsLogsUpTo(source, from, latest)) && (yield* showsLogsUpTo(source, latest, latest))
})
