/**
 * Decides whether `lignum join` and `lignum up` lock a prover's bond, and who pays for it. Pure.
 *
 * Both commands bond a prover once in its life. L1's state does not tell a prover that has left and withdrawn its bond
 * from one that never had a bond, or whose registration a reorg has dropped. So the prover's folder remembers.
 */
import { max, min } from "effect/BigInt"
import { roundedUp } from "../fees/CostRise.ts"
import type { GasMarket } from "../outbox/GasPolicy.ts"

/** Whether a prover has a bond, has had one, or has never had one. */
export type Standing = "Registered" | "Left" | "New"

/** What is known about the past of an account that is not registered, and whose bond L1 does not hold. */
export interface AccountPast {
  /** Whether the folder shows a departure, or a registration in a block that L1 still has. */
  readonly wasBonded: boolean
  /** The result of a limited search for its departure. `unknown`: the search did not reach the deployment. */
  readonly departure: "found" | "none" | "unknown"
  /** Whether a node has run in a folder that has no record of the bond, as one of version 0.11.0. */
  readonly hasRunUnrecorded: boolean
}

/**
 * Decides whether an unregistered account has left or is new.
 * If in doubt, a node that has run before counts as one that has left, because that costs nothing.
 */
export const judgePast = ({ departure, hasRunUnrecorded, wasBonded }: AccountPast): Exclude<Standing, "Registered"> => {
  if (wasBonded || departure === "found") return "Left"
  return departure === "unknown" && hasRunUnrecorded ? "Left" : "New"
}

/** The account of a prover whose standing is `New`. Amounts are in wei. */
export interface Newcomer {
  readonly bond: bigint
  readonly balance: bigint
  readonly nonce: number
  readonly market: GasMarket
  /** The gas that a node needs until it claims its refunds. */
  readonly startingGas: bigint
}

export interface BondLimits {
  /** The bound of the consent. */
  readonly maxBond: bigint
  /** The node's own limit, in wei per gas. */
  readonly maxFeePerGas: bigint
  /** The balance that was enough at the consent. It stays enough while it pays for the registration itself. */
  readonly enough?: bigint | undefined
}

export type BondStep =
  | { readonly _tag: "Register" }
  | { readonly _tag: "AboveBound" }
  /** `amount` is the missing ether for the bond and the starting gas. */
  | { readonly _tag: "WaitForEther"; readonly amount: bigint }
  | { readonly _tag: "AboveFeeLimit"; readonly price: bigint; readonly cap: bigint }

/** A generous estimate of the gas of setting the payee and registering. */
const registrationGas = 500_000n

/** Returns the effective gas price in wei: the base fee plus the priority fee. */
const priceOf = ({ baseFee, priorityFee }: GasMarket): bigint => baseFee + priorityFee

/** Returns the balance with which a new prover may register. Half of its starting gas will do, as prices move. */
export const enoughBalance = ({ bond, market, startingGas }: Newcomer): bigint => {
  return bond + startingGas * priceOf(market) / 2n
}

/** Decides whether a new prover registers now, or what it waits for. */
export const nextBondStep = (newcomer: Newcomer, { enough, maxBond, maxFeePerGas }: BondLimits): BondStep => {
  const { balance, bond, market, startingGas } = newcomer
  if (bond > maxBond) return { _tag: "AboveBound" }
  const price = priceOf(market)
  // No one should send more ether for a price that the node refuses to pay.
  if (price > maxFeePerGas && balance >= bond) return { _tag: "AboveFeeLimit", price, cap: maxFeePerGas }
  const forRegistration = bond + registrationGas * min(market.baseFee + price, maxFeePerGas)
  const now = enoughBalance(newcomer)
  if (balance >= max(forRegistration, min(now, enough ?? now))) return { _tag: "Register" }
  const wanted = max(forRegistration, bond + startingGas * min(price, maxFeePerGas))
  return { _tag: "WaitForEther", amount: roundedUp(wanted - balance) }
}

/** The team's consent to a transfer from the rollup's account to the prover of `lignum up`. */
export interface TransferConsent {
  /** The balance that the prover may get, with a bond of `maxBond`. */
  readonly amount: bigint
  readonly maxBond: bigint
  /** The prover's account and its nonce before the first transfer. Undefined until then. */
  readonly recipient: { readonly account: string; readonly nonce: number } | undefined
}

/**
 * Returns the wei to transfer to a new prover, or 0.
 *
 * Only the prover's own transactions take ether from its account. So until its nonce grows, a missing balance shows a
 * transfer that L1 lacks. Afterwards the prover gets nothing, or a thief of its key could drain the rollup's account.
 */
export const transferDue = (
  { amount, maxBond, recipient }: TransferConsent,
  prover: Pick<Newcomer, "balance" | "bond" | "nonce"> & { readonly account: string }
): bigint => {
  const hasSpent = recipient !== undefined && (recipient.account !== prover.account || prover.nonce > recipient.nonce)
  if (hasSpent || prover.bond > maxBond) return 0n
  const missing = amount - (maxBond - prover.bond) - prover.balance
  return missing > 0n ? missing : 0n
}
