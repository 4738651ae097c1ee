/**
 * The values with which batches go on settling while the price catches up with a rise in the cost of proving.
 *
 * Provers' votes reach an existing chain's batches after an hour or more, and never reprice those that exist. Provers
 * that skip losses then wait for the age bonus (RW-6). By default that grows for 12 hours, and the reserve is too small
 * to pay it, so settlement stops. Here the bonus reaches within an hour what the highest vote would have paid.
 *
 * Batches also wait while provers hold their updates back to vote (FM-7), one epoch for each raise. With larger steps,
 * three raises give four times the price, where the default takes seven.
 *
 * Example: each of a day's 2,400 batches is full, and pays 0.0004 ETH. The bonus grows to 0.0028 ETH, and the reserve gets
 * 2.9 ETH. That is enough for the batches of ten hours at the cap.
 */
import { max, min } from "effect/BigInt"
import { signalOne } from "../Block.ts"
import type { ProtocolParameters } from "../contracts/ProtocolParameters.ts"

/** Amounts are in wei. */
export interface RiseTerms {
  readonly reserve: bigint
  readonly bonusCap: bigint
  /** In seconds. */
  readonly bonusRamp: number
  /** In millionths. */
  readonly signalStep: number
}

/** Under a fivefold cost, this lasts for a weekend, until the team has raised the floor. */
export const usualReserveDays = 3

/** The contracts keep the cap in 80 bits. */
const highestCap = 2n ** 80n - 1n

/** Rounds up to two digits, for an amount that follows from estimates. */
export const roundedUp = (wei: bigint): bigint => {
  const unit = 10n ** BigInt(Math.max(String(wei).length - 2, 0))
  return (wei + unit - 1n) / unit * unit
}

/** Pay is in wei, at the floor. */
export interface RiseFacts {
  readonly fullPot: bigint
  readonly dailyPots: bigint
  readonly updateBatches: number
}

/** One full batch can block all others, however quiet the chain is. So the cap is for that, and the reserve bears a whole update at it. */
export const riseTerms = (
  { fallbackBounty, signalMax }: Pick<ProtocolParameters, "fallbackBounty" | "signalMax">,
  { dailyPots, fullPot, updateBatches }: RiseFacts,
  days: number
): RiseTerms => {
  const bonusCap = min(roundedUp(fullPot * (BigInt(signalMax) - signalOne) / signalOne), highestCap)
  const ofDays = dailyPots * BigInt(Math.round(1_000 * days)) / 1_000n
  return {
    reserve: roundedUp(max(ofDays, fallbackBounty + bonusCap * BigInt(updateBatches))),
    bonusCap,
    bonusRamp: 3_600,
    signalStep: 1_600_000
  }
}
