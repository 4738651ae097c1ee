/**
 * Bounds what a node loses on proofs with `work.unblockAtLoss` (OC-3, OC-8). Amounts are in wei.
 *
 * The allowance is a token bucket that refills in 24 hours. A daily budget would stop the rollup for up to a day once
 * it is spent, and a cap on the running loss would stop it for good.
 *
 * Example: a node draws 0.1 ETH of 0.12 for a backlog of underpriced blocks. Six hours later, it has 0.05 ETH.
 */
import { Schema } from "effect"
import { max, min } from "effect/BigInt"
import { ether } from "../../Ether.ts"

export const LossAllowance = Schema.Struct({ left: Schema.BigIntFromString, daily: Schema.BigIntFromString })
export type LossAllowance = typeof LossAllowance.Type

/** Says how much ether is left of the daily allowance for proofs at a loss. */
export const explainAllowance = ({ daily, left }: LossAllowance): string =>
  `${ether(left)} of ${ether(daily)} is left for proofs at a loss`

/** What has not refilled yet, at a time in milliseconds. */
export const Drawn = Schema.Struct({ amount: Schema.BigIntFromString, at: Schema.Finite })
export type Drawn = typeof Drawn.Type

export const nothingDrawn: Drawn = { amount: 0n, at: 0 }

/**
 * Returns a time in whole minutes. The allowance refills once a minute, so that its readers do not see changes all the
 * time.
 */
const minuteOf = (time: number): bigint => BigInt(Math.floor(time / 60_000))

/** Refills the allowance for the time that has passed, and then draws a loss from it. */
export const draw = ({ amount, at }: Drawn, daily: bigint, now: number, loss: bigint): Drawn => {
  const refilled = daily * max(minuteOf(now) - minuteOf(at), 0n) / 1_440n
  // After the operator has lowered the allowance, earlier losses must not lock it for weeks.
  return { amount: max(min(amount, 2n * daily) - refilled, 0n) + loss, at: now }
}

/** Returns what is left of the daily loss allowance at `now`, after refilling. It is at least 0. */
export const allowanceAt = (drawn: Drawn, daily: bigint, now: number): LossAllowance => ({
  left: max(daily - draw(drawn, daily, now, 0n).amount, 0n),
  daily
})

/**
 * Returns the default daily allowance: the cost of four hours of the rollup's work.
 * Without a reservation price, the deployment's floor stands for that cost. The headers' price would let the validators
 * choose it.
 *
 * @param blockTime in milliseconds
 */
export const defaultAllowance = (
  price: { readonly floor: bigint; readonly target: bigint },
  blockTime: number,
  reservationPrice: bigint
): bigint =>
  (reservationPrice || price.floor) * price.target * BigInt(Math.ceil(4 * 3_600_000 / Math.max(blockTime, 1)))
