/**
 * Builds the `eth_getLogs` requests for the rollup's logs. The programs and the probes of a provider both use them.
 */
import { Array, Effect } from "effect"
import { formatLog, type Hex, type Log, numberToHex, type PublicClient } from "viem"
import type { Address } from "../../../domain/Hash.ts"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import type { Deployment } from "../contracts/Deployment.ts"
import { topicsOf } from "./EventDecoder.ts"
import type { EventKind } from "./Events.ts"
import type { L1Unavailable } from "../L1.ts"
import { ask } from "../viem/Clients.ts"

/** The topics are as in `eth_getLogs`: for each position, the values that match. */
export interface LogFilter {
  readonly address: Array<Address>
  readonly topics: Array<Hex | Array<Hex> | null>
}

export type Emitters = Pick<Deployment, "feeSignal" | "provers" | "registry" | "vault">

/** Lists the contracts that emit events, except the `StateUpdate` contracts. */
export const emittersOf = ({ feeSignal, provers, registry, vault }: Emitters): ReadonlyArray<Address> => {
  return [registry, provers, vault, feeSignal]
}

/**
 * The maximum number of addresses in one filter, because some providers limit it. A new rollup needs five, and an
 * upgrade must not ask more of a provider.
 */
const maxFilterAddresses = 5

/** Splits a filter into requests with few enough addresses. */
export const filtersFor = (contracts: ReadonlyArray<Address>, topics: LogFilter["topics"]): ReadonlyArray<LogFilter> =>
  Array.chunksOf(contracts, maxFilterAddresses).map((address) => ({ address, topics }))

/**
 * Builds the filters for some kinds of event.
 *
 * @param kinds default: all
 */
export const filtersOfKinds = (
  contracts: ReadonlyArray<Address>,
  kinds: ReadonlyArray<EventKind> | undefined
): ReadonlyArray<LogFilter> => filtersFor(contracts, [topicsOf(kinds)])

/** Returns the parameter of `eth_getLogs`: the filter with the range as hexadecimal `fromBlock` and `toBlock`. */
export const withRange = (filter: LogFilter, { from, to }: BlockRange) => {
  return { ...filter, fromBlock: numberToHex(from), toBlock: numberToHex(to) }
}

/** Compares two logs by block number and then by log index, for sorting oldest first. */
const inL1Order = (one: Log, other: Log): number => {
  return Number(one.blockNumber! - other.blockNumber!) || one.logIndex! - other.logIndex!
}

/** Fetches the logs that match any of the filters, in L1's order. No log may match two filters. */
export const readLogs = (
  client: PublicClient,
  filters: ReadonlyArray<LogFilter>,
  range: BlockRange
): Effect.Effect<ReadonlyArray<Log>, L1Unavailable> =>
  Effect.forEach(filters, (filter) => {
    return ask("eth_getLogs", () => client.request({ method: "eth_getLogs", params: [withRange(filter, range)] }))
  }).pipe(Effect.map((answers) => {
    const logs = answers.flat().map((log) => formatLog(log))
    return answers.length > 1 ? logs.sort(inL1Order) : logs
  }))
