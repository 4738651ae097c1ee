/**
 * What a rollup pays into its settlement fund (RW-11). Amounts are in wei, and base fees in wei per gas.
 */
import { max, min } from "effect/BigInt"
import type { GrantRule } from "../Allowance.ts"
import { type MarketRules, refundDue, topUpDue } from "../contracts/MarketRules.ts"
import { stretchesGas } from "../contracts/Stretches.ts"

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

/** What the fund pays for a block with these prover fees. Small updates and a led run's shared work take more. */
export const blockCost = (rules: MarketRules, baseFee: bigint, proverFees: bigint = 0n): bigint => {
  if (rules.refundMaxBaseFee === 0n) return 0n
  const blocks = BigInt(rules.updateBlocks)
  return (refundDue(rules, rules.updateBlocks, baseFee) + blocks - 1n) / blocks + topUpDue(rules, proverFees)
}

/** What a deposit pays ahead: a full update, and so much that the deposit's own gas is at most 2 % of it. */
export const depositBatch = (rules: MarketRules, baseFee: bigint): bigint => {
  const update = BigInt(rules.updateBlocks) * blockCost(rules, baseFee)
  const worthItsGas = 50n * depositGas * min(baseFee, rules.refundMaxBaseFee)
  return max(update, worthItsGas)
}

/**
 * The deposit to make before a checkpoint. It is 0 without a fund, and while the fund holds the advance and the cost of
 * the blocks that wait. Otherwise it pays what is missing, and a batch ahead, so that few checkpoints need a deposit.
 */
export const depositDue = (rules: MarketRules, { advance, baseFee, fund, waitingBlocks }: FundFacts): bigint => {
  if (rules.refundMaxBaseFee === 0n) return 0n
  const needed = advance + BigInt(Math.max(waitingBlocks, 0)) * blockCost(rules, baseFee)
  return fund >= needed ? 0n : needed - fund + depositBatch(rules, baseFee)
}

/**
 * The number of blocks whose grant can be saved up. Older grants expire, so that a lying provider cannot take months of
 * them at once.
 */
const rememberedBlocks = 2_048n

/**
 * How a process's allowance for deposits grows. Each block that it checkpoints grants twice what a block can cost the
 * fund, as a stretch of its own. The advance and two batches are granted `once`, at the start.
 */
export const depositGrant = (rules: MarketRules, advance: bigint): GrantRule & { readonly once: bigint } => {
  const once = advance + 2n * depositBatch(rules, rules.refundMaxBaseFee)
  const stretch = stretchesGas({ market: rules }, rules.updateBlocks) / BigInt(rules.updateBlocks || 1)
  const perUnit = 2n * (blockCost(rules, rules.refundMaxBaseFee) + stretch * rules.refundMaxBaseFee)
  return { once, perUnit, mostSaved: once + perUnit * rememberedBlocks }
}

/**
 * What the account must have for a checkpoint and its payment, in gas at the base fee. An offer allows for twice it.
 */
export const checkpointGas = 600_000n

/** The number of checkpoints whose cost an account keeps back. It stops its deposits at that balance. */
export const keptCheckpoints = 20n

export interface Deposit {
  readonly amount: bigint
  /** Why it is less than what is due. */
  readonly limitedBy?: "balance" | "cap"
}

/**
 * The part of a due deposit that may be paid.
 *
 * @param checkpointCost about what one checkpoint costs the account, with its prover fees
 */
export const limitDeposit = (due: bigint, allowed: bigint, balance: bigint, checkpointCost: bigint): Deposit => {
  const spare = balance - keptCheckpoints * checkpointCost
  if (due === 0n || due <= min(allowed, spare)) return { amount: due }
  return spare < allowed ? { amount: max(spare, 0n), limitedBy: "balance" } : { amount: allowed, limitedBy: "cap" }
}
