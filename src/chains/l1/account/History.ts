/**
 * Reads parts of the rollup's history on L1, for any machine with its addresses.
 */
import { Effect } from "effect"
import { getAbiItem, type Log, type PublicClient } from "viem"
import type { Address, Bytes32 } from "../../../domain/Hash.ts"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../contracts/abi.ts"
import { reasonOf } from "../contracts/DeploymentFailed.ts"
import { addTimes, decodeInTurns } from "../EventDecoder.ts"
import { type EventSource, makeEventReader, readEvents } from "../EventReader.ts"
import type { CheckpointRegistered, L1Event, StateUpdated, UpdatedInTurn } from "../Events.ts"
import { readerOf } from "./Inclusion.ts"
import { type L1Block, L1Unavailable } from "../L1.ts"
import { makeOffice } from "../Office.ts"
import type { RollupContracts } from "./Registration.ts"

interface Range {
  readonly fromBlock: bigint
  readonly toBlock: bigint
}

const openHistory = ({ deployment, url }: RollupContracts) => {
  const client = readerOf({ chainId: deployment.chainId, url })
  const unavailable = (operation: string) => (error: unknown) => new L1Unavailable({ operation, reason: reasonOf(error) })
  const ask = <A>(operation: string, request: () => Promise<A>) => Effect.tryPromise({ try: request, catch: unavailable(operation) })
  const block = (blockNumber?: bigint) => ask("eth_getBlockByNumber", () => client.getBlock(blockNumber === undefined ? {} : { blockNumber }))
  const latest = Effect.map(block(), ({ hash, number, timestamp }): L1Block => ({ number: Number(number), hash: hash as Bytes32, timestamp }))

  return {
    ask,
    client,
    latest,
    /** The first block of the contracts' history from a time on, in seconds since 1970. */
    firstSince: Effect.fnUntraced(function*(time: bigint) {
      let first = deployment.block
      for (let later = (yield* latest).number; first < later;) {
        const middle = Math.floor((first + later) / 2)
        if ((yield* block(BigInt(middle))).timestamp < time) first = middle + 1
        else later = middle
      }
      return first
    }),
    /** The events of some logs. */
    eventsIn: (logsOf: (client: PublicClient, range: Range) => Promise<ReadonlyArray<Log>>): EventSource<L1Event> => ({
      latest,
      events: (from, to) =>
        ask("eth_getLogs", () => logsOf(client, { fromBlock: BigInt(from), toBlock: BigInt(to) })).pipe(
          Effect.flatMap(addTimes(block)),
          Effect.flatMap((logs) => Effect.mapError(decodeInTurns(logs), unavailable("eth_getLogs")))
        )
    })
  }
}

/** Reads what L1 has credited to a prover in the last `seconds` of L1's time, oldest first (RW-7). */
export const readCredits = Effect.fnUntraced(function*(contracts: RollupContracts, account: Address, seconds: number) {
  const { eventsIn, firstSince, latest } = openHistory(contracts)
  const address = contracts.deployment.vault
  const event = getAbiItem({ abi: rewardVaultAbi, name: "Credited" })
  const { number, timestamp } = yield* latest
  const credits = eventsIn((client, range) => client.getLogs({ ...range, address, event, args: { account } }).then((logs) => logs))
  const found = yield* readEvents(credits, yield* firstSince(timestamp - BigInt(seconds)), number)
  return found.filter((event) => event._tag === "Credited")
})

/** The update that proved a block, as L1 shows it. */
export interface UpdateOnL1 {
  readonly update: StateUpdated
  /** The checkpoint that continues its last block (ST-2). */
  readonly checkpoint: CheckpointRegistered | undefined
  /** Absent if it was submitted in the race. */
  readonly turn: UpdatedInTurn | undefined
}

/** The most that L1's clock may be behind that of the ledger, in seconds. */
const clockSkew = 60n

/**
 * Finds the update that proved a block. Returns undefined if L1 shows none yet.
 *
 * @param madeAt the time of the block, in seconds since 1970
 */
export const findUpdate = Effect.fnUntraced(function*(contracts: RollupContracts, block: number, madeAt: bigint) {
  const { ask, client, eventsIn, firstSince, latest } = openHistory(contracts)
  const office = makeOffice(client, contracts.deployment, ask)
  yield* office.present
  const address = [contracts.deployment.registry, ...office.known]
  const events = [
    getAbiItem({ abi: checkpointRegistryAbi, name: "CheckpointRegistered" }),
    getAbiItem({ abi: stateUpdateAbi, name: "UpdatedInTurn" }),
    getAbiItem({ abi: stateUpdateAbi, name: "StateUpdated" })
  ]
  const { read } = makeEventReader(eventsIn((client, range) => client.getLogs({ ...range, address, events })))
  const { number: last } = yield* latest
  const seen: Array<L1Event> = []
  for (let next = yield* firstSince(madeAt - clockSkew); next <= last;) {
    const { events, upTo } = yield* read(next, last)
    seen.push(...events)
    const update = seen.find((event) => event._tag === "StateUpdated" && event.from.number < block && block <= event.to.number) as StateUpdated | undefined
    if (update !== undefined) {
      return {
        update,
        checkpoint: seen.find((event) => event._tag === "CheckpointRegistered" && event.checkpoint.id === update.continuedBy) as
          | CheckpointRegistered
          | undefined,
        turn: seen.find((event) => event._tag === "UpdatedInTurn" && event.at.transaction === update.at.transaction) as UpdatedInTurn | undefined
      } satisfies UpdateOnL1
    }
    next = upTo + 1
  }
  return undefined
})
