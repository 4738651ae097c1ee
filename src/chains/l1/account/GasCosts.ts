/**
 * Reads what an operator has paid for the gas of past transactions.
 */
import { Effect } from "effect"
import { isAddressEqual } from "viem"
import type { Address, TransactionHash } from "../../../domain/Hash.ts"
import { ask } from "../viem/Clients.ts"
import { readerOf } from "./Inclusion.ts"
import type { RollupContracts } from "./Registration.ts"

/**
 * Reads the cost in wei of each transaction. It is 0 for one that none of the accounts sent, and undefined if the
 * provider does not give its receipt.
 */
export const readGasCosts = (
  { deployment: { chainId }, url }: RollupContracts,
  accounts: ReadonlyArray<Address>,
  transactions: ReadonlySet<TransactionHash>
): Effect.Effect<ReadonlyMap<TransactionHash, bigint | undefined>> => {
  const client = readerOf({ chainId, url })
  const costOf = (hash: TransactionHash) =>
    ask("eth_getTransactionReceipt", async () => {
      const { effectiveGasPrice, from, gasUsed } = await client.getTransactionReceipt({ hash })
      return accounts.some((account) => isAddressEqual(account, from)) ? gasUsed * effectiveGasPrice : 0n
    }).pipe(Effect.orElseSucceed(() => undefined), Effect.map((cost) => [hash, cost] as const))
  return Effect.map(Effect.forEach(transactions, costOf, { concurrency: 4 }), (costs) => new Map(costs))
}
