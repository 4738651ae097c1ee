/**
 * What commands need to read L1's history: the blocks of a time, and the errors for logs that are missing or wrong.
 */
import { Effect, Option, Schema } from "effect"
import type { PublicClient } from "viem"
import { isDevelopmentChain } from "../../../domain/DevelopmentChain.ts"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import type { Deployment } from "../contracts/Deployment.ts"
import type { L1Block, L1Unavailable, ReadEvents } from "../L1.ts"
import { L1Client } from "../L1Client.ts"
import { hostsOf } from "../Providers.ts"
import { blockAt, filteredEvents, latestBlock, type ReadFiltered } from "../viem/Reading.ts"
import { findGenesis, isPruned, type LogSource } from "./LogRetention.ts"
import { filtersOfKinds } from "./Filters.ts"

/** The L1 providers have pruned the logs that a command needs. */
export class LogsMissing extends Schema.TaggedError<LogsMissing>()("LogsMissing", {
  /** What the command tried to read. */
  subject: Schema.String,
  /** The oldest block whose logs the providers still serve, and its time in seconds. */
  oldest: Schema.UndefinedOr(Schema.Struct({ number: Schema.Int, timestamp: Schema.BigInt })),
  /** A remedy other than using an archive provider. */
  alternative: Schema.optional(Schema.String)
}) {
  /** A sentence that says that the provider lacks old logs, and from which block on it has them, if that is known. */
  get finding(): string {
    if (this.oldest === undefined) return "the L1 provider lacks old logs of the rollup"
    const time = new Date(1_000 * Number(this.oldest.timestamp)).toISOString()
    return `the L1 provider lacks old logs: it has those from block ${this.oldest.number} on (${time})`
  }

  override get message(): string {
    return `cannot read ${this.subject}: ${this.finding}. Set --l1 to a provider that keeps all logs` +
      (this.alternative === undefined ? "" : `, or ${this.alternative}`)
  }
}

/** The logs of every provider have a gap or a contradiction, also when they are read again. */
export class LogsIncomplete extends Schema.TaggedError<LogsIncomplete>()("LogsIncomplete", {
  subject: Schema.String,
  reason: Schema.String
}) {
  override get message(): string {
    return `cannot read ${this.subject}, because the L1 provider leaves out or invents logs: ${this.reason}. ` +
      "Run this again later, or set --l1 to another provider"
  }
}

export type HistoryFailure = LogsMissing | LogsIncomplete | L1Unavailable

/** How many times a command asks all providers again after a gap in the logs. That takes about eight seconds. */
export const commandRetries = 5

/** The clients and contracts with which a command reads the rollup's logs up to one L1 block. */
export interface History {
  readonly deployment: Deployment
  readonly latest: L1Block
  /** A client that compares the providers' answers about money. */
  readonly client: PublicClient
  /** The clients for logs: of all providers together, and then of each one alone. */
  readonly sources: ReadonlyArray<PublicClient>
  readonly providers: number
  readonly filtered: ReadFiltered
  /** The registry's logs, which show how far back a provider's logs reach. */
  readonly registry: LogSource & { readonly isDevelopment: boolean }
}

/** Prepares to read the rollup's logs up to L1's latest block. */
export const openHistory = Effect.fnUntraced(function*(
  deployment: Deployment
): Effect.fn.Return<History, L1Unavailable, L1Client> {
  const { each, reader: client, urls } = yield* L1Client
  const filtered = filteredEvents(client)
  const events: ReadEvents = (from, to, kinds) => {
    return filtered(client, filtersOfKinds([deployment.registry], kinds), { from, to })
  }
  const registry = { events, deployedAt: deployment.block, isDevelopment: isDevelopmentChain(deployment.chainId) }
  const latest = yield* latestBlock(client)
  return { deployment, latest, client, sources: [client, ...each], providers: hostsOf(urls).size, filtered, registry }
})

/**
 * Finds by binary search the first block of a range for which `holds` is true. It must then hold for all later blocks.
 * Returns the block after the range if there is none.
 */
const findFirstBlock = Effect.fnUntraced(function*<E>(
  { from, to }: BlockRange,
  holds: (block: number) => Effect.Effect<boolean, E>
): Effect.fn.Return<number, E> {
  let first = from
  for (let later = to + 1; first < later;) {
    const middle = Math.floor((first + later) / 2)
    if (yield* holds(middle)) later = middle
    else first = middle + 1
  }
  return first
})

/** Whether a request failed because no provider keeps the old logs, blocks or state that it needs. */
const isGone = ({ historyMissing }: L1Unavailable): boolean => historyMissing === true

/** Fetches a block's header. Returns undefined if the providers lack the block. */
const fetchHeader = ({ client }: History, block: number): Effect.Effect<L1Block | undefined, L1Unavailable> =>
  Effect.catchIf(Effect.map(blockAt(client, block), Option.getOrUndefined), isGone, () => Effect.undefined)

/**
 * Finds the first L1 block from `oldest` on that was made at or after `time`, in Unix seconds. Returns the number after
 * the latest block if there is none yet, and undefined if the providers lack the blocks of that time.
 */
export const firstBlockSince = Effect.fnUntraced(function*(history: History, time: bigint, oldest: number) {
  const isLater = (block: number) =>
    Effect.map(fetchHeader(history, block), (found) => !!found && found.timestamp >= time)
  const first = yield* findFirstBlock({ from: oldest, to: history.latest.number }, isLater)
  return first === oldest || (yield* fetchHeader(history, first - 1)) !== undefined ? first : undefined
})

/** Builds a `LogsMissing` error, after searching for the oldest block whose logs the providers still serve. */
export const logsMissing = Effect.fnUntraced(function*(history: History, subject: string) {
  const { latest, registry: { deployedAt, events } } = history
  const isKept = (block: number): Effect.Effect<boolean> =>
    Effect.match(events(block, block, ["CheckpointRegistered"]), {
      onSuccess: () => true,
      onFailure: (error) => !isGone(error)
    })
  const first = yield* findFirstBlock({ from: deployedAt, to: latest.number }, isKept)
  const oldest = first > deployedAt
    ? yield* Effect.orElseSucceed(fetchHeader(history, first), () => undefined)
    : undefined
  return new LogsMissing({ subject, oldest: oldest && { number: oldest.number, timestamp: oldest.timestamp } })
})

/**
 * Converts a failure to read logs from block `from` on into `LogsMissing` or `LogsIncomplete`, if one of them is the
 * cause.
 */
export const explainFailure = (history: History, from: number, subject: string) =>
  Effect.fnUntraced(function*(error: L1Unavailable): Effect.fn.Return<never, HistoryFailure> {
    if (yield* isPruned(history.registry, error, from, history.latest.number)) {
      return yield* Effect.flatMap(logsMissing(history, subject), Effect.fail)
    }
    return yield* error.logsUnusable === true ? new LogsIncomplete({ subject, reason: error.reason }) : error
  })

/**
 * Fails with `LogsMissing` unless the providers return the rollup's first checkpoint. An empty answer is retried once.
 */
export const requireAllLogs = Effect.fnUntraced(function*(history: History, subject: string) {
  const find = findGenesis(history.registry, history.latest.number)
  if ((yield* find) === undefined && (yield* Effect.delay(find, "1 second")) === undefined) {
    return yield* Effect.flatMap(logsMissing(history, subject), Effect.fail)
  }
})
