/**
 * What a day takes from the account that pays for a rollup. Amounts are in wei.
 *
 * Example: a chain uses 45 million gas every 2 seconds, and pays 0.1 gwei for each unit. Its prover fees are 194.4 ETH
 * a day. At a base fee of 1 gwei, its 38 updates and checkpoints add less than 0.1 ETH.
 */
import { min } from "effect/BigInt"
import { creditsRefund, type MarketRules, refundedWei, refundGas, topUpDue } from "../contracts/MarketRules.ts"
import { stretchesGas } from "../contracts/Stretches.ts"
import type { GasMarket } from "../outbox/GasPolicy.ts"
import { forkGas, type L1Fork, registrationGas } from "./ForkGas.ts"
import { depositBatch } from "./FundDeposit.ts"
import { averaged } from "./RefundSizing.ts"

/** The load of an average day. The counts need not be whole numbers. */
export interface DailyLoad {
  readonly blocks: number
  readonly checkpoints: number
  readonly updates: number
  readonly proverGas: number
  /** The merge credits of an update that the fund refunds beside its blocks (RW-11). Default: 0. */
  readonly credits?: number
  /** The stretches of an update, if the vault pays them (RW-14). Default: 1. */
  readonly stretches?: number
}

export interface DailyCost {
  readonly proverFees: bigint
  /** What the settlement fund adds to small pots, and what it refunds for the gas of updates (RW-11). */
  readonly topUps: bigint
  readonly refunds: bigint
  /** The gas of the account's own transactions: checkpoints, payments and deposits. */
  readonly posting: bigint
  readonly total: bigint
}

export interface CostTerms {
  /** The price of a unit of prover gas. */
  readonly price: bigint
  readonly rules: MarketRules
  readonly checkpointInterval: number
  readonly fork: L1Fork
  /** The validators that sign a checkpoint. Default: three. */
  readonly signers?: number | undefined
}

const million = 1_000_000

/** Multiplies an amount by a fractional count, which it rounds to six decimals. The result is rounded down. */
const times = (amount: bigint, count: number): bigint => amount * BigInt(Math.round(count * million)) / BigInt(million)

/**
 * Estimates the wei that a day costs the rollup's account: prover fees, top-ups of small pots, gas refunds and its own
 * transactions.
 */
export const dailyCost = (load: DailyLoad, terms: CostTerms, { baseFee, priorityFee }: GasMarket): DailyCost => {
  const { blocks, checkpoints, credits = 0, stretches = 1, updates } = load
  const rules = averaged(terms.rules, terms.checkpointInterval)
  const proverFees = times(terms.price, load.proverGas)
  const topUps = times(topUpDue(rules, times(terms.price, load.proverGas / blocks)), blocks)
  // Provers send a partial update only once the fund refunds it in full.
  const gas = refundGas(rules, Math.round(blocks / updates), BigInt(rules.updateInterval))
  const further = creditsRefund(rules, credits).gas + stretchesGas({ market: rules }, stretches)
  const refunds = times(refundedWei(rules, gas + further, baseFee), updates)

  const postingGas = forkGas[terms.fork].posting
  const fromFund = topUps + refunds
  const checkpointGas = registrationGas(terms.fork, { ...rules, signers: terms.signers }) +
    (proverFees > 0n ? postingGas.payment : 0n)
  const depositGas = fromFund === 0n ? 0n : min(
    postingGas.deposit * fromFund / depositBatch(rules, baseFee),
    times(postingGas.deposit, checkpoints)
  )
  const posting = (times(checkpointGas, checkpoints) + depositGas) * (baseFee + priorityFee)
  return { proverFees, topUps, refunds, posting, total: proverFees + fromFund + posting }
}
