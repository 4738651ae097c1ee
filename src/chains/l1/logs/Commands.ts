/**
 * What commands need to read L1's history: the blocks of a time, and the errors for logs that are missing or wrong.
 */
import { Effect, Option, Schema } from "effect"
import type { PublicClient } from "viem"
import { isDevelopmentChain } from "../../../domain/DevelopmentChain.ts"
import type { BlockRange } from "../../../domain/outbox/Confirmation.ts"
import type { Deployment } from "../contracts/Deployment.ts"
import type { L1Block, L1Unavailable, ReadEvents } from "../L1.ts"
import { L1Client } from "../L1Client.ts"
import { hostsOf } from "../Providers.ts"
import { blockAt, filteredEvents, latestBlock, type ReadFiltered } from "../viem/Reading.ts"
import { findGenesis, isPruned, type LogSource } from "./Depth.ts"
import { filtersOfKinds } from "./Filters.ts"

/** L1's providers no longer have the logs that a question needs. */
export class LogsMissing extends Schema.TaggedError<LogsMissing>()("LogsMissing", {
  /** What was asked for. */
  subject: Schema.String,
  /** The oldest block whose logs they do not refuse, and its time in seconds. */
  oldest: Schema.UndefinedOr(Schema.Struct({ number: Schema.Int, timestamp: Schema.BigInt })),
  /** Another way out than an archive. */
  alternative: Schema.optional(Schema.String)
}) {
  get finding(): string {
    if (this.oldest === undefined) return "the L1 provider lacks old logs of the rollup"
    const time = new Date(1_000 * Number(this.oldest.timestamp)).toISOString()
    return `the L1 provider lacks old logs: it has those from block ${this.oldest.number} on (${time})`
  }

  override get message(): string {
    return `cannot read ${this.subject}: ${this.finding}. Name a provider that keeps all logs with --l1` +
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
      "Run this again later, or name another provider with --l1"
  }
}

export type HistoryFailure = LogsMissing | LogsIncomplete | L1Unavailable

/** How often a command asks all providers again after a gap. That takes about eight seconds. */
export const commandRetries = 5

/** The rollup's history up to one L1 block. */
export interface History {
  readonly deployment: Deployment
  readonly latest: L1Block
  /** Compares the providers' answers about money. */
  readonly client: PublicClient
  /** The clients for logs: of all providers together, and then of each one alone. */
  readonly sources: ReadonlyArray<PublicClient>
  readonly providers: number
  readonly filtered: ReadFiltered
  /** The registry's logs, which tell how old a provider's logs are. */
  readonly registry: LogSource & { readonly isDevelopment: boolean }
}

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

/** The first block of a range that has a property which all later ones have too, or else the block after the range. */
const firstWhere = Effect.fnUntraced(function*<E>(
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

const isGone = ({ historyMissing }: L1Unavailable): boolean => historyMissing === true

/** Undefined if the providers lack the block. */
const headerOf = ({ client }: History, block: number): Effect.Effect<L1Block | undefined, L1Unavailable> =>
  Effect.catchIf(Effect.map(blockAt(client, block), Option.getOrUndefined), isGone, () => Effect.undefined)

/** The first block from a time on, in seconds. Undefined if the providers lack the blocks of that time. */
export const firstBlockSince = Effect.fnUntraced(function*(history: History, time: bigint, oldest: number) {
  const isLater = (block: number) => Effect.map(headerOf(history, block), (found) => !!found && found.timestamp >= time)
  const first = yield* firstWhere({ from: oldest, to: history.latest.number }, isLater)
  return first === oldest || (yield* headerOf(history, first - 1)) !== undefined ? first : undefined
})

/** Names the oldest logs that the providers have, if they refuse older ones. */
export const logsMissing = Effect.fnUntraced(function*(history: History, subject: string) {
  const { latest, registry: { deployedAt, events } } = history
  const isKept = (block: number): Effect.Effect<boolean> =>
    Effect.match(events(block, block, ["CheckpointRegistered"]), {
      onSuccess: () => true,
      onFailure: (error) => !isGone(error)
    })
  const first = yield* firstWhere({ from: deployedAt, to: latest.number }, isKept)
  const oldest = first > deployedAt ? yield* Effect.orElseSucceed(headerOf(history, first), () => undefined) : undefined
  return new LogsMissing({ subject, oldest: oldest && { number: oldest.number, timestamp: oldest.timestamp } })
})

/** Says why the logs from a block on could not be read. */
export const explainFailure = (history: History, from: number, subject: string) =>
  Effect.fnUntraced(function*(error: L1Unavailable): Effect.fn.Return<never, HistoryFailure> {
    if (yield* isPruned(history.registry, error, from, history.latest.number)) {
      return yield* Effect.flatMap(logsMissing(history, subject), Effect.fail)
    }
    return yield* error.logsUnusable === true ? new LogsIncomplete({ subject, reason: error.reason }) : error
  })

/** Fails unless the providers show the rollup's first checkpoint. One empty answer does not count. */
export const requireAllLogs = Effect.fnUntraced(function*(history: History, subject: string) {
  const find = findGenesis(history.registry, history.latest.number)
  if ((yield* find) === undefined && (yield* Effect.delay(find, "1 second")) === undefined) {
    return yield* Effect.flatMap(logsMissing(history, subject), Effect.fail)
  }
})
