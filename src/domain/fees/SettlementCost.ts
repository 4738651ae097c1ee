/**
 * What a block costs its rollup on L1, beside its prover fees. The rollup recovers it from the block's users (FM-5).
 */
import { type MarketRules, topUpDue } from "../contracts/MarketRules.ts"
import { blockCost } from "./FundDeposit.ts"
import { averaged } from "./RefundSizing.ts"

/** A block's cost on L1 by its parts, in wei. */
export interface SettlementCost {
  /** The block's part in the refund of an update (RW-11). 0 without a settlement fund. */
  readonly refund: bigint
  /** What the fund adds to the block's pot. */
  readonly topUp: bigint
  /** The block's part in the gas of a checkpoint. */
  readonly checkpoint: bigint
  readonly total: bigint
}

/**
 * Computes what one block costs its rollup on L1 at a base fee, beside its prover fees.
 *
 * @param proverFees of the block; the default is an empty block, which costs the most
 */
export const settlementCost = (
  rules: MarketRules,
  gas: { readonly checkpoint: bigint; readonly blocksPerCheckpoint: number },
  baseFee: bigint,
  proverFees: bigint = 0n
): SettlementCost => {
  const blocks = BigInt(gas.blocksPerCheckpoint)
  const checkpoint = (gas.checkpoint * baseFee + blocks - 1n) / blocks
  const fund = blockCost(averaged(rules, gas.blocksPerCheckpoint), baseFee, proverFees)
  const topUp = topUpDue(rules, proverFees)
  return { refund: fund - topUp, topUp, checkpoint, total: fund + checkpoint }
}
