/**
 * The credits of a prover as CSV, for bookkeeping.
 */
import { inUnit } from "../../domain/Ether.ts"
import type { TransactionHash } from "../../domain/Hash.ts"

export interface Credit {
  readonly time: string
  readonly l1Block: number
  readonly transaction: TransactionHash
  readonly block: number
  readonly kind: string
  /** In wei. */
  readonly amount: bigint
}

/** Spreadsheets keep only 15 digits of a number, so each amount stands in ether, too. */
const header = "time,l1Block,transaction,block,kind,amount,unit,amountEth,gasCostWei,gasCostEth"

/**
 * One line for each credit. Only the first line of a transaction has its gas cost, so that the column can be added up.
 *
 * @param gasCosts in wei; a cost that is not known leaves its cells empty
 */
export const csvLines = (
  credits: ReadonlyArray<Credit>,
  gasCosts: ReadonlyMap<TransactionHash, bigint | undefined>
): ReadonlyArray<string> => [
  header,
  ...credits.map(({ amount, block, kind, l1Block, time, transaction }, i) => {
    const cost = credits[i - 1]?.transaction === transaction ? 0n : gasCosts.get(transaction)
    const gas = cost === undefined ? ["", ""] : [cost, inUnit(cost, "ETH")]
    return [time, l1Block, transaction, block, kind, amount, "wei", inUnit(amount, "ETH"), ...gas].join(",")
  })
]
