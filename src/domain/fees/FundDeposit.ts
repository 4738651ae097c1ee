/**
 * What a rollup pays into its settlement fund (RW-11). Amounts are in wei, and base fees in wei per gas.
 */
import { type MarketRules, refundDue, topUpDue } from "../contracts/MarketRules.ts"

/** The fund, and what it will have to pay. */
export interface FundFacts {
  /** What the fund holds. */
  readonly fund: bigint
  /** What it should hold beyond the cost of the blocks that wait. */
  readonly advance: bigint
  /** The checkpointed blocks beyond the tip, with those of the checkpoint that is about to be registered. */
  readonly waitingBlocks: number
  readonly baseFee: bigint
}

/** About the gas of a deposit. */
export const depositGas = 35_000n

/** The fund pays at most this for a block with these prover fees, unless blocks are too slow to fill the updates. */
export const blockCost = (rules: MarketRules, baseFee: bigint, proverFees: bigint = 0n): bigint => {
  if (rules.refundMaxBaseFee === 0n) return 0n
  const blocks = BigInt(rules.updateBlocks)
  return (refundDue(rules, rules.updateBlocks, baseFee) + blocks - 1n) / blocks + topUpDue(rules, proverFees)
}

/** What a deposit pays ahead: a full update, and so much that the deposit's own gas is at most 2 % of it. */
export const depositBatch = (rules: MarketRules, baseFee: bigint): bigint => {
  const update = BigInt(rules.updateBlocks) * blockCost(rules, baseFee)
  const worthItsGas = 50n * depositGas * (baseFee < rules.refundMaxBaseFee ? baseFee : rules.refundMaxBaseFee)
  return update > worthItsGas ? update : worthItsGas
}

/**
 * The deposit to make before a checkpoint. It is 0 while the fund holds the advance and the cost of the blocks that
 * wait. Otherwise it pays what is missing, and a batch ahead, so that few checkpoints need a deposit.
 */
export const depositDue = (rules: MarketRules, { advance, baseFee, fund, waitingBlocks }: FundFacts): bigint => {
  if (rules.refundMaxBaseFee === 0n) return 0n
  const needed = advance + BigInt(Math.max(waitingBlocks, 0)) * blockCost(rules, baseFee)
  return fund >= needed ? 0n : needed - fund + depositBatch(rules, baseFee)
}
