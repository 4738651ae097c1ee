/**
 * Reads parts of the rollup's history on L1, for any machine with its addresses. It fails if the
 * providers no longer have them, because an answer without the old logs would look complete.
 */
import { Effect, Schema } from "effect"
import { BlockNotFoundError, getAbiItem, type Log, type PublicClient } from "viem"
import type { Address } from "../../../domain/Hash.ts"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../contracts/abi.ts"
import { passingCrowds } from "../CrowdedBlocks.ts"
import { addTimes, decodeInTurns } from "../EventDecoder.ts"
import { type EventSource, makeEventReader, readEvents } from "../EventReader.ts"
import { type CheckpointRegistered, type L1Event, L1Position, type StateUpdated, type UpdatedInTurn } from "../Events.ts"
import type { L1Block, L1Unavailable } from "../L1.ts"
import { logsReach } from "../LogDepth.ts"
import { makeOffice } from "../Office.ts"
import { ask, askOptional, unavailable } from "../viem/Clients.ts"
import { blockAt, latestBlock } from "../viem/Reading.ts"
import type { RollupContracts } from "./Registration.ts"
import { type L1Client, l1Reader, withL1Client } from "../L1Client.ts"

/** L1's providers do not show the logs that a question needs. */
export class LogsMissing extends Schema.TaggedError<LogsMissing>()("LogsMissing", {
  /** What was asked for. */
  subject: Schema.String,
  /** The oldest checkpoint that they show. They have all logs after it. */
  oldest: Schema.UndefinedOr(L1Position),
  /** Another way out than an archive. */
  alternative: Schema.optional(Schema.String)
}) {
  get finding(): string {
    if (this.oldest === undefined) return "the L1 provider shows no old logs of the rollup"
    const time = new Date(1_000 * Number(this.oldest.timestamp)).toISOString()
    return `the L1 provider lacks old logs: it is known to have those from block ${this.oldest.block} on (${time})`
  }

  override get message() {
    return `cannot read ${this.subject}: ${this.finding}. Name a provider that keeps all logs with --l1` +
      (this.alternative === undefined ? "" : `, or ${this.alternative}`)
  }
}

interface Range {
  readonly fromBlock: bigint
  readonly toBlock: bigint
}

/** The rollup's history up to one L1 block. */
interface History extends Pick<RollupContracts, "deployment"> {
  readonly client: PublicClient
  readonly latest: L1Block
}

const openHistory = Effect.fnUntraced(function*({ deployment }: RollupContracts): Effect.fn.Return<History, L1Unavailable, L1Client> {
  const client = yield* l1Reader
  return { client, deployment, latest: yield* latestBlock(client) }
}, withL1Client)

/** The events of some logs. */
const eventsIn = (
  { client }: History,
  logsOf: (range: Range) => Promise<ReadonlyArray<Log>>
): EventSource<L1Event> => ({
  latest: latestBlock(client),
  events: (from, to) =>
    ask("eth_getLogs", () => logsOf({ fromBlock: BigInt(from), toBlock: BigInt(to) })).pipe(
      Effect.flatMap(addTimes((blockNumber) => ask("eth_getBlockByNumber", () => client.getBlock({ blockNumber })))),
      Effect.flatMap((logs) => Effect.mapError(decodeInTurns(logs), unavailable("eth_getLogs")))
    )
})

/** A block's time, or undefined if the provider lacks the block. */
const timeOf = ({ client }: History, block: number): Effect.Effect<bigint | undefined, L1Unavailable> =>
  askOptional("eth_getBlockByNumber", () => client.getBlock({ blockNumber: BigInt(block) }), BlockNotFoundError).pipe(
    Effect.map((found) => found?.timestamp),
    Effect.catchIf(({ historyMissing }) => historyMissing === true, () => Effect.undefined)
  )

/** The first block of the history from a time on, or the deployment's if the provider lacks that time's blocks. */
const firstSince = Effect.fnUntraced(function*(history: History, time: bigint) {
  const deployedAt = history.deployment.block
  let [first, isKnown] = [deployedAt, true]
  for (let later = history.latest.number; first < later;) {
    const middle = Math.floor((first + later) / 2)
    const found = yield* timeOf(history, middle)
    if (found !== undefined && found >= time) later = middle
    else [first, isKnown] = [middle + 1, found !== undefined]
  }
  return isKnown ? first : deployedAt
})

const checkpointRegistered = getAbiItem({ abi: checkpointRegistryAbi, name: "CheckpointRegistered" })

const checkpointsIn = (history: History): EventSource<L1Event> => {
  const filter = { address: history.deployment.registry, event: checkpointRegistered }
  return eventsIn(history, (range) => history.client.getLogs({ ...range, ...filter }))
}

/** Fails unless the providers have all logs from a block on. */
const requireLogs = Effect.fnUntraced(function*(history: History, from: number, subject: string) {
  const { deployment: { block }, latest } = history
  const { events } = checkpointsIn(history)
  const depth = yield* logsReach({ deployedAt: block, events }, from, latest.number)
  if (!depth.isEnough) return yield* new LogsMissing({ subject, oldest: depth.oldest })
})

/** Fails unless the providers have all logs since the deployment. */
export const checkHistory = (contracts: RollupContracts): Effect.Effect<void, LogsMissing | L1Unavailable> =>
  Effect.flatMap(
    openHistory(contracts),
    (history) => requireLogs(history, history.deployment.block, "the rollup's history")
  )

const day = 24n * 60n * 60n

/**
 * Reads what L1 has credited to a prover in the last `seconds` of L1's time, oldest first (RW-7). A `LogsSkipped`
 * stands for a block with more of its credits than a provider returns.
 */
export const readCredits = Effect.fnUntraced(function*(contracts: RollupContracts, account: Address, seconds: number) {
  const history = yield* openHistory(contracts)
  const { client, deployment: { vault: address }, latest } = history
  const first = yield* firstSince(history, latest.timestamp - BigInt(seconds))
  yield* Effect.catchTag(
    requireLogs(history, first, "the credits of that period"),
    "LogsMissing",
    ({ oldest, subject }) => {
      const days = oldest === undefined ? 0n : (latest.timestamp - oldest.timestamp - 1n) / day
      const alternative = days > 0n
        ? `ask for less with --days ${days}`
        : "see the present credit with `lignum balance`"
      return new LogsMissing({ subject, oldest, alternative })
    }
  )
  const event = getAbiItem({ abi: rewardVaultAbi, name: "Credited" })
  const credits = eventsIn(
    history,
    (range) => client.getLogs({ ...range, address, event, args: { account } }).then((logs) => logs)
  )
  const events = passingCrowds({
    block: (number) => blockAt(client, number),
    events: (from, to, kinds) => (kinds === undefined ? credits : checkpointsIn(history)).events(from, to)
  })
  const found = yield* readEvents({ ...credits, events }, first, latest.number)
  return found.filter((event) => event._tag === "Credited" || event._tag === "LogsSkipped")
})

/** The update that proved a block, as L1 shows it. */
export interface UpdateOnL1 {
  readonly update: StateUpdated
  /** The checkpoint that continues its last block (ST-2). */
  readonly checkpoint: CheckpointRegistered | undefined
  /** Absent if it was submitted in the race. */
  readonly turn: UpdatedInTurn | undefined
}

const updateAmong = (events: ReadonlyArray<L1Event>, block: number): UpdateOnL1 | undefined => {
  const update = events.filter((event) => event._tag === "StateUpdated")
    .find(({ from, to }) => from.number < block && block <= to.number)
  return update && {
    update,
    checkpoint: events.filter((event) => event._tag === "CheckpointRegistered")
      .find(({ checkpoint }) => checkpoint.id === update.continuedBy),
    turn: events.filter((event) => event._tag === "UpdatedInTurn")
      .find(({ at }) => at.transaction === update.at.transaction)
  }
}

/** The most that L1's clock may be behind that of the ledger, in seconds. */
const clockSkew = 60n

/**
 * Finds the update that proved a block. Returns undefined if L1 shows none yet.
 *
 * @param madeAt the time of the block, in seconds since 1970
 */
export const findUpdate = Effect.fnUntraced(function*(contracts: RollupContracts, block: number, madeAt: bigint) {
  const history = yield* openHistory(contracts)
  const { client, deployment, latest } = history
  const office = makeOffice(client, deployment, ask)
  const inOffice = yield* office.present
  const [, tip] = yield* ask(
    "StateUpdate.tip",
    () => client.readContract({ address: inOffice, abi: stateUpdateAbi, functionName: "tip" })
  )
  if (block > tip) return undefined
  const first = yield* firstSince(history, madeAt - clockSkew)
  yield* requireLogs(history, first, `how block ${block} was settled`)

  const address = [deployment.registry, ...office.known]
  const events = [
    checkpointRegistered,
    getAbiItem({ abi: stateUpdateAbi, name: "UpdatedInTurn" }),
    getAbiItem({ abi: stateUpdateAbi, name: "StateUpdated" })
  ]
  const { read } = makeEventReader(eventsIn(history, (range) => client.getLogs({ ...range, address, events })))
  const seen: Array<L1Event> = []
  for (let next = first; next <= latest.number;) {
    const { events, upTo } = yield* read(next, latest.number)
    seen.push(...events)
    const found = updateAmong(seen, block)
    if (found !== undefined) return found
    next = upTo + 1
  }
  return undefined
})
