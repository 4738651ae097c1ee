/**
 * The part of the L1 port that reads blocks and the contracts' events.
 */
import { Effect, Option, Schema } from "effect"
import { type Block, BlockNotFoundError, type Log, type PublicClient } from "viem"
import { type Address, Bytes32, toAddress } from "../../../domain/Hash.ts"
import { addTimes, decodeInTurns } from "../EventDecoder.ts"
import type { L1Event } from "../Events.ts"
import { type L1, type L1Block, L1Unavailable } from "../L1.ts"
import type { Office } from "../Office.ts"
import { Amount, ask, askOptional, Count, toNumber, unavailable } from "./Clients.ts"

const BlockAnswer = Schema.Struct({
  number: Count,
  hash: Bytes32,
  timestamp: Amount,
  parentHash: Schema.optional(Bytes32)
})

const toBlock = ({ hash, number, parentHash, timestamp }: Block<bigint, false, "latest">): L1Block => {
  return BlockAnswer.make({ number: toNumber(number), hash, timestamp, parentHash })
}

/** The times of the newest blocks, by hash. Some providers' logs lack them, and recent logs are read many times. */
class BlockTimes {
  readonly #times = new Map<string, bigint>()

  readonly note = (hash: string, time: bigint): void => {
    this.#times.set(hash, time)
    if (this.#times.size > 256) this.#times.delete(this.#times.keys().next().value!)
  }

  /** Adds the time of its block to each log. Asks for the blocks that are not known. */
  add(client: PublicClient, logs: ReadonlyArray<Log>) {
    const known = logs.map((log) => {
      const time = log.blockTimestamp ?? this.#times.get(log.blockHash!)
      return time === undefined ? log : { ...log, blockTimestamp: time }
    })
    const timed = addTimes((blockNumber) => ask("eth_getBlockByNumber", () => client.getBlock({ blockNumber })))(known)
    return Effect.tap(
      timed,
      (all) => Effect.sync(() => all.forEach((log) => this.note(log.blockHash!, log.blockTimestamp)))
    )
  }
}

export const latestBlock = (client: PublicClient): Effect.Effect<L1Block, L1Unavailable> =>
  ask("eth_getBlockByNumber", () => client.getBlock({ blockTag: "latest" }).then(toBlock))

export const finalizedNumber = (client: PublicClient): Effect.Effect<number, L1Unavailable> =>
  ask("eth_getBlockByNumber", async () => toBlock(await client.getBlock({ blockTag: "finalized" })).number)

const blockAt = (client: PublicClient, number: number): Effect.Effect<Option.Option<L1Block>, L1Unavailable> =>
  askOptional(
    "eth_getBlockByNumber",
    () => client.getBlock({ blockNumber: BigInt(number) }).then(toBlock),
    BlockNotFoundError
  ).pipe(Effect.map(Option.fromUndefinedOr))

type Logs = Effect.Effect<ReadonlyArray<Log>, L1Unavailable>

const logsOf = (client: PublicClient, address: Array<Address>, from: number, to: number): Logs =>
  ask("eth_getLogs", () => client.getLogs({ address, fromBlock: BigInt(from), toBlock: BigInt(to) }))

/**
 * Reads the logs of one block from its receipts, for blocks with more logs than the provider returns. Anyone can
 * cause such a block with thousands of small payments to the vault. Receipts have no such limit.
 */
const logsInReceipts = (client: PublicClient, emitters: ReadonlyArray<Address>, number: number): Logs =>
  ask("eth_getBlockReceipts", async () => {
    const receipts = await client.getBlockReceipts({ blockNumber: BigInt(number) })
    return receipts.flatMap(({ logs }) => logs.filter(({ address }) => emitters.includes(toAddress(address))))
  })

const undecodable = (error: unknown): L1Unavailable => {
  const { operation, reason } = unavailable("eth_getLogs")(error)
  return new L1Unavailable({ operation, reason, logsUnusable: true })
}

const eventsOf = (
  client: PublicClient,
  times: BlockTimes,
  emitters: Array<Address>,
  from: number,
  to: number
): Effect.Effect<ReadonlyArray<L1Event>, L1Unavailable> => {
  const logs = logsOf(client, emitters, from, to)
  // If the receipts fail, too, the failure of the logs says more.
  const fromReceipts = (error: L1Unavailable) => Effect.mapError(logsInReceipts(client, emitters, from), () => error)
  return (from < to ? logs : Effect.catch(logs, fromReceipts)).pipe(
    Effect.flatMap((found) => times.add(client, found)),
    Effect.flatMap((timed) => Effect.mapError(decodeInTurns(timed), undecodable))
  )
}

/** @param contracts those that emit events, without the state updates, which `office` knows */
export const makeReading = (
  client: PublicClient,
  office: Office,
  contracts: ReadonlyArray<Address>
): Pick<L1["Service"], "latest" | "block" | "events"> => {
  const times = new BlockTimes()
  /** The state update in office, and the block up to which events were read when it was first seen. */
  let seen = { stateUpdate: office.last(), upTo: -1 }
  const read = (from: number, to: number) => eventsOf(client, times, [...contracts, ...office.known], from, to)
  return {
    latest: Effect.tap(latestBlock(client), ({ hash, timestamp }) => Effect.sync(() => times.note(hash, timestamp))),
    block: (number) => blockAt(client, number),
    events: Effect.fnUntraced(function*(from, to) {
      // A reorganisation can take back a succession.
      if (from <= seen.upTo) office.forget()
      yield* office.checkForReading(client)
      const found = yield* read(from, to)
      const isNew = yield* office.learn(found)
      if (office.last() !== seen.stateUpdate) seen = { stateUpdate: office.last(), upTo: to }
      // The events of a new state update were not asked for.
      return isNew ? yield* read(from, to) : found
    })
  }
}
