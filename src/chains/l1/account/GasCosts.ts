/**
 * Reads what an operator has paid for the gas of past transactions.
 */
import { Effect } from "effect"
import { isAddressEqual } from "viem"
import type { Address, TransactionHash } from "../../../domain/Hash.ts"
import type { RollupContracts } from "./Registration.ts"
import { readL1, withL1Client } from "../L1Client.ts"

/**
 * Reads the cost in wei of each transaction. It is 0 for one that none of the accounts sent, and undefined if the
 * provider does not give its receipt.
 */
export const readGasCosts = (
  contracts: RollupContracts,
  accounts: ReadonlyArray<Address>,
  transactions: ReadonlySet<TransactionHash>
): Effect.Effect<ReadonlyMap<TransactionHash, bigint | undefined>> => {
  const costOf = (hash: TransactionHash) =>
    readL1("reading a receipt", async (client) => {
      const { effectiveGasPrice, from, gasUsed } = await client.getTransactionReceipt({ hash })
      return accounts.some((account) => isAddressEqual(account, from)) ? gasUsed * effectiveGasPrice : 0n
    }).pipe(Effect.orElseSucceed(() => undefined), Effect.map((cost) => [hash, cost] as const))
  const reading = Effect.forEach(transactions, costOf, { concurrency: 4 })
  return Effect.map(withL1Client(reading, contracts), (costs) => new Map(costs))
}
