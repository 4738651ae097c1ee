/**
 * Reads what a prover's transactions have cost, and what they were for.
 */
import { Effect } from "effect"
import {
  getAbiItem,
  type Hash,
  type Hex,
  toEventSelector,
  type TransactionReceipt,
  TransactionReceiptNotFoundError
} from "viem"
import { type Address, toAddress, type TransactionHash } from "../../../domain/Hash.ts"
import { stateUpdateAbi } from "../contracts/abi.ts"
import { topicsOf } from "../logs/EventDecoder.ts"
import type { History } from "../logs/Commands.ts"
import { requestOrUndefined } from "./Holdings.ts"

/**
 * The events that tell a transaction's purpose. The first match decides, because an update also books a run, for
 * example.
 */
const purposes: ReadonlyArray<readonly [purpose: string, topics: ReadonlyArray<Hex>]> = [
  ["update", topicsOf(["StateUpdated"])],
  ["lost race", [toEventSelector(getAbiItem({ abi: stateUpdateAbi, name: "AlreadyProven" }))]],
  ["redundant proof", topicsOf(["RedundancyProven"])],
  ["claim", topicsOf(["Claimed"])],
  ["booking", topicsOf(["RunBooked"])],
  ["price vote", topicsOf(["Flagged"])],
  ["registration", topicsOf(["ProverRegistered", "ProverLeft", "BondReturned"])]
]

/**
 * Returns a label for what a transaction did, such as "update" or "claim", from its logs. Otherwise "reverted",
 * "cancellation" or "other".
 */
const purposeOf = ({ from, logs, status, to }: TransactionReceipt): string => {
  if (status !== "success") return "reverted"
  const topics = new Set(logs.map((log) => log.topics[0]))
  const found = purposes.find(([, wanted]) => wanted.some((topic) => topics.has(topic)))
  return found?.[0] ?? (to === from ? "cancellation" : "other")
}

/** Returns the wei that a transaction paid for execution gas and blob gas. */
const gasCostOf = ({ blobGasPrice = 0n, blobGasUsed = 0n, ...receipt }: TransactionReceipt): bigint =>
  receipt.gasUsed * receipt.effectiveGasPrice + (blobGasUsed ?? 0n) * (blobGasPrice ?? 0n)

/** Who sent a transaction, what its gas cost, and what it was for. */
export interface Payment {
  readonly sender: Address
  readonly hasSucceeded: boolean
  /** In wei. */
  readonly gasCost: bigint
  readonly purpose: string
}

/**
 * Reads a transaction's cost and purpose from its receipt. Returns undefined if the providers do not give the receipt.
 */
export const readPayment = ({ client }: History, hash: Hash): Effect.Effect<Payment | undefined> =>
  requestOrUndefined(`the receipt of ${hash}`, async () => {
    const receipt = await client.getTransactionReceipt({ hash }).catch((error: unknown) => {
      return error instanceof TransactionReceiptNotFoundError ? undefined : Promise.reject(error)
    })
    if (receipt === undefined) return undefined
    const hasSucceeded = receipt.status === "success"
    return { sender: toAddress(receipt.from), hasSucceeded, gasCost: gasCostOf(receipt), purpose: purposeOf(receipt) }
  })

/**
 * Reads the cost and purpose of transactions from their receipts, four at a time. A hash without a receipt maps to
 * undefined.
 */
export const readPayments = (
  history: History,
  transactions: Iterable<TransactionHash>
): Effect.Effect<ReadonlyMap<TransactionHash, Payment | undefined>> => {
  const read = (hash: TransactionHash) => Effect.map(readPayment(history, hash), (payment) => [hash, payment] as const)
  return Effect.map(Effect.forEach(new Set(transactions), read, { concurrency: 4 }), (found) => new Map(found))
}

/** Counts the transactions whose receipt is missing. */
export const countLacking = (payments: ReadonlyMap<TransactionHash, Payment | undefined>): number => {
  return [...payments.values()].filter((payment) => payment === undefined).length
}
