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
 * Example: a batch pays 0.0004 ETH, and there are 2,400 a day. The bonus grows to 0.0028 ETH, and the reserve gets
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

/** @param dailyPots what the batches of a day pay at the floor */
export const riseTerms = (
  { fallbackBounty, signalMax }: Pick<ProtocolParameters, "fallbackBounty" | "signalMax">,
  { batchesADay, dailyPots }: { readonly batchesADay: number; readonly dailyPots: bigint },
  days: number
): RiseTerms => {
  const pot = dailyPots / BigInt(Math.max(Math.round(batchesADay), 1))
  return {
    reserve: max(roundedUp(dailyPots * BigInt(Math.round(1_000 * days)) / 1_000n), fallbackBounty),
    bonusCap: min(roundedUp(pot * (BigInt(signalMax) - signalOne) / signalOne), highestCap),
    bonusRamp: 3_600,
    signalStep: 1_600_000
  }
}
