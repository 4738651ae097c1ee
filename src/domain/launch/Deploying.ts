/**
 * Decides what `lignum up` may pay for a deployment, and its next step. Pure.
 *
 * A consent has a bound in ether. Every transaction offers at most the price of gas at which the whole deployment would
 * cost that bound. So the bound holds across any number of restarts, and needs no record of what was spent.
 *
 * Example: 15 million gas and 0.05 ETH for the funds, with a bound of 0.14 ETH, allow 6 gwei.
 */
import { max, min } from "effect/BigInt"
import { roundedUp } from "../fees/CostRise.ts"
import type { GasMarket } from "../outbox/GasPolicy.ts"
import { gasLimit } from "../outbox/TransactionSize.ts"

export interface DeploymentBound {
  /** In wei: the gas of all transactions, and the payments into the funds. */
  readonly maxCost: bigint
  /** The gas that the deployment still needed when the team consented. */
  readonly gas: bigint
}

/** What a deployment still needs. */
export interface RemainingWork {
  /** Of the contracts that L1 lacks. */
  readonly gas: bigint
  /** The wei that the protocol reserve and the settlement fund are filled up to. */
  readonly funds: bigint
}

/** A generous figure for the two transactions that fill the funds. */
const fundingGas = 600_000n

/**
 * The lowest gas price that a proposed bound allows, in wei. An idle testnet's price can rise a thousandfold, and still
 * costs little.
 */
const lowestCap = 10n ** 9n

/** Returns a first transaction's `maxFeePerGas` in wei: twice the base fee plus the priority fee. */
const offerAt = ({ baseFee, priorityFee }: GasMarket): bigint => 2n * baseFee + priorityFee

/**
 * Returns a rounded-up bound for a deployment's cost in wei: `funds`, plus its gas and the funding transactions' gas at
 * twice the first offer, or at least 1 gwei.
 */
const costWithRoom = (gas: bigint, funds: bigint, market: GasMarket): bigint => {
  return roundedUp(funds + (gas + fundingGas) * max(2n * offerAt(market), lowestCap))
}

/** Returns the bound to ask for. It allows twice the first offer, so that a late transaction can be replaced. */
export const proposeBound = ({ funds, gas }: RemainingWork, market: GasMarket): DeploymentBound => {
  return { maxCost: costWithRoom(gas, funds, market), gas }
}

export interface ConsentState {
  /** `begun`: L1 may have some of the transactions. */
  readonly stage: "new" | "begun" | "deployed"
  /** Undefined if the team has never consented. Version 0.11.0 stored no bound. */
  readonly stored: { readonly hasBound: boolean; readonly isForSameValues: boolean } | undefined
  /** Whether a flag names the bound. */
  readonly isBoundNamed: boolean
}

/**
 * Returns what the team must be asked. `--yes` answers the question about the `values`, and never that about the
 * `bound`.
 */
export const requiredQuestion = ({ isBoundNamed, stage, stored }: ConsentState): "values" | "bound" | undefined => {
  if (stored === undefined) return "values"
  if (stage === "new") return stored.hasBound && stored.isForSameValues ? undefined : "values"
  return stage === "begun" && !stored.hasBound && !isBoundNamed ? "bound" : undefined
}

export interface BoundSources {
  /** The amount in a flag. */
  readonly named: bigint | undefined
  readonly stored: bigint | undefined
  /** The amount that the question has shown. */
  readonly proposed: bigint
  /** Whether a person has typed yes. */
  readonly isTyped: boolean
}

/** Returns the bound of a consent. A service passes `--yes` at every start, so that never raises a stored bound. */
export const chooseBound = ({ isTyped, named, proposed, stored }: BoundSources): bigint => {
  return named ?? (isTyped ? proposed : stored ?? proposed)
}

export interface DeploymentState {
  readonly bound: DeploymentBound
  readonly work: RemainingWork
  readonly market: GasMarket
  /** The account's own limit, in wei per gas. */
  readonly maxFeePerGas: bigint
  readonly balance: bigint
  /** The wei to keep for this machine's prover. */
  readonly forProver: bigint
  /** The wei for the deployment and the first day, without the prover's. */
  readonly firstDay: bigint
}

export type DeploymentStep =
  | { readonly _tag: "Pay"; readonly maxFeePerGas: bigint }
  /** `amount` lasts for a day. Less will do, so that a change of the gas price needs no second transfer. */
  | { readonly _tag: "WaitForEther"; readonly amount: bigint }
  /** `sufficient` is a bound that would allow the present price. */
  | { readonly _tag: "AboveBound"; readonly price: bigint; readonly cap: bigint; readonly sufficient: bigint }
  | { readonly _tag: "AboveFeeLimit"; readonly price: bigint; readonly cap: bigint }

/** Returns the most wei per gas that keep the whole deployment within its bound, and within the account's limit. */
const priceCapOf = ({ bound, maxFeePerGas, work }: DeploymentState): bigint => {
  return min(max(bound.maxCost - work.funds, 0n) / (max(bound.gas, work.gas) + fundingGas), maxFeePerGas)
}

/** Returns the next step by the price of gas alone. */
export const stepAtPrice = (state: DeploymentState): DeploymentStep => {
  const { bound, market, maxFeePerGas, work } = state
  const price = market.baseFee + market.priorityFee
  if (price > maxFeePerGas) return { _tag: "AboveFeeLimit", price, cap: maxFeePerGas }
  const cap = priceCapOf(state)
  if (price <= cap && cap > 0n) return { _tag: "Pay", maxFeePerGas: cap }
  return { _tag: "AboveBound", price, cap, sufficient: costWithRoom(max(bound.gas, work.gas), work.funds, market) }
}

/** Decides whether a deployment pays now, or waits for ether or for cheaper gas. */
export const nextDeploymentStep = (state: DeploymentState): DeploymentStep => {
  const { balance, firstDay, forProver, market, work } = state
  // L1 may already have the payments of a deployment that has all of its contracts.
  const needed = work.gas === 0n ? 0n : gasLimit(work.gas) * min(offerAt(market), priceCapOf(state)) + work.funds
  if (balance >= needed + forProver) return stepAtPrice(state)
  return { _tag: "WaitForEther", amount: roundedUp(max(needed, firstDay) + forProver - balance) }
}
