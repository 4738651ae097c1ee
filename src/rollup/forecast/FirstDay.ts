/**
 * The ether that each account needs for a rollup's deployment and its first day, at L1's present price of gas. Pure.
 *
 * An account needs more than it spends: L1 demands the balance for an offer's worst price, the poster keeps ether for
 * later checkpoints, and a prover gets its refunds only when it claims them.
 */
import { max } from "effect/BigInt"
import { refundGas, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { exactEther, gwei } from "../../domain/Ether.ts"
import { roundedUp } from "../../domain/fees/CostRise.ts"
import { forkGas } from "../../domain/fees/ForkGas.ts"
import { blockCost, checkpointGas, depositBatch, keptCheckpoints } from "../../domain/fees/FundDeposit.ts"
import { lowBalanceUpdateCount } from "../../domain/outbox/Budget.ts"
import { gasLimit } from "../../domain/outbox/TransactionSize.ts"
import type { Fact } from "../config/Fact.ts"
import { advanceOf, reserveOf } from "../config/RollupTerms.ts"
import { costOf, costTermsOf, loadOf, type Plan } from "./Forecast.ts"

/** The balances that the rollup's account and each prover need, in wei, rounded up to two digits. */
export interface FirstDay {
  readonly rollup: bigint
  /** With the bond. */
  readonly prover: bigint
}

/**
 * Estimates the gas to create all contracts. A mock's verifier is tiny, and a real one may be as large as any contract.
 */
export const creationGasOf = (plan: Plan, isMock: boolean): bigint => {
  const { creation } = forkGas[costTermsOf(plan).fork]
  return creation.contracts + (isMock ? 0n : creation.verifier)
}

/** Returns the balance that the rollup's account needs: the deployment, the funds and one day's cost. */
const forRollup = (plan: Plan, creationGas: bigint): bigint => {
  const { gasPrice: { baseFee, priorityFee }, terms } = plan
  const rules = rulesOf(terms.parameters)
  const day = costOf(plan)
  const offered = gasLimit(creationGas) * (2n * baseFee + priorityFee)
  const inFund = BigInt(2 * rules.updateBlocks) * blockCost(rules, baseFee) + depositBatch(rules, baseFee)
  const kept = keptCheckpoints *
    (checkpointGas * baseFee + day.proverFees / BigInt(Math.ceil(loadOf(plan).checkpoints)))
  const needed = creationGas * (baseFee + priorityFee) + day.total + inFund + kept
  return max(offered, needed) + reserveOf(terms) + advanceOf(terms)
}

/**
 * Returns the balance that a prover needs: its bond, and gas until its node claims its credit.
 * A node claims once it can pay for few more updates. The refund's margin may not cover a high priority fee.
 */
const forProver = (plan: Plan): bigint => {
  const { gasPrice: { baseFee, priorityFee }, terms: { parameters } } = plan
  const rules = rulesOf(parameters)
  const gas = refundGas(rules, rules.updateBlocks)
  const loss = BigInt(Math.ceil(loadOf(plan).updates / 2)) * gas * max(priorityFee - baseFee / 8n, 0n)
  return parameters.bond + BigInt(2 * lowBalanceUpdateCount) * gas * (baseFee + priorityFee) + loss
}

/** Estimates the wei that the rollup's account and each prover need for the deployment and the first day. */
export const firstDayOf = (plan: Plan, isMock: boolean): FirstDay => ({
  rollup: roundedUp(forRollup(plan, creationGasOf(plan, isMock))),
  prover: roundedUp(forProver(plan))
})

/**
 * Returns the rows on the test ether needed for the first day: in total with two provers, for the rollup, and per
 * prover.
 */
export const firstDayFacts = ({ prover, rollup }: FirstDay, { gasPrice }: Plan): ReadonlyArray<Fact> => [
  [
    "test ether",
    exactEther(rollup + 2n * prover),
    `for the deployment and a day with two provers, at ${gwei(gasPrice.baseFee + gasPrice.priorityFee, 3)} for gas`
  ],
  ["  the rollup", exactEther(rollup), "for its contracts, its funds and the day's cost"],
  ["  each prover", exactEther(prover), "for its bond, and for gas until it claims its refunds"]
]
