/**
 * The part of the L1 port that reads blocks and the contracts' events.
 */
import { Effect, Option, Schema } from "effect"
import { BlockNotFoundError, type Log, type PublicClient } from "viem"
import { type Address, Bytes32, toAddress } from "../../../domain/Hash.ts"
import { addTimes, decodeInTurns } from "../EventDecoder.ts"
import type { L1Event } from "../Events.ts"
import type { L1, L1Block, L1Unavailable } from "../L1.ts"
import type { Office } from "../Office.ts"
import { Amount, ask, askOptional, Count, toNumber, unavailable } from "./Clients.ts"

const BlockAnswer = Schema.Struct({ number: Count, hash: Bytes32, timestamp: Amount })

const toBlock = (block: { readonly number: bigint; readonly hash: Bytes32; readonly timestamp: bigint }): L1Block =>
  BlockAnswer.make({ number: toNumber(block.number), hash: block.hash, timestamp: block.timestamp })

export const latestBlock = (client: PublicClient): Effect.Effect<L1Block, L1Unavailable> =>
  ask("eth_getBlockByNumber", () => client.getBlock({ blockTag: "latest" }).then(toBlock))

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

const eventsOf = (
  client: PublicClient,
  emitters: Array<Address>,
  from: number,
  to: number
): Effect.Effect<ReadonlyArray<L1Event>, L1Unavailable> => {
  const logs = logsOf(client, emitters, from, to)
  return (from < to ? logs : Effect.catch(logs, () => logsInReceipts(client, emitters, from))).pipe(
    Effect.flatMap(addTimes((blockNumber) => ask("eth_getBlockByNumber", () => client.getBlock({ blockNumber })))),
    Effect.flatMap((timed) => Effect.mapError(decodeInTurns(timed), unavailable("eth_getLogs")))
  )
}

/** @param contracts those that emit events, without the state updates, which `office` knows */
export const makeReading = (
  client: PublicClient,
  office: Office,
  contracts: ReadonlyArray<Address>
): Pick<L1["Service"], "latest" | "block" | "events"> => {
  let lastRead = 0
  const read = (from: number, to: number) => eventsOf(client, [...contracts, ...office.known], from, to)
  return {
    latest: latestBlock(client),
    block: (number) => blockAt(client, number),
    events: Effect.fnUntraced(function*(from, to) {
      // Blocks are read again after a reorganisation, which can take back a succession.
      if (from <= lastRead) office.forget()
      yield* office.present
      const found = yield* read(from, to)
      lastRead = to
      // The events of a new state update were not asked for.
      return (yield* office.learn(found)) ? yield* read(from, to) : found
    })
  }
}
