/**
 * The rules for a market in which L1's gas is expensive (RW-11 to RW-13, FM-7). Zero switches a rule off.
 */
import { Schema } from "effect"

const Uint32 = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 2 ** 32 - 1 }))

const uint = (bits: bigint): Schema.BigIntFromString => Schema.BigIntFromString.check(Schema.isBetweenBigInt({ minimum: 0n, maximum: (1n << bits) - 1n }))

export const MarketRules = Schema.Struct({
  /** The highest base fee that the settlement fund refunds, in wei per gas (RW-11). */
  refundMaxBaseFee: uint(64n),
  /** Gas that the fund refunds for each new block. */
  refundBlockGas: Uint32,
  /** Gas that the fund refunds once for a full update. */
  refundUpdateGas: Uint32,
  /** The size of a full update. A smaller one gets a part of `refundUpdateGas` and of the rollover. */
  updateBlocks: Uint32,
  /** After so many seconds without an update, one of any size gets all of `refundUpdateGas`. */
  updateInterval: Uint32,
  /** The fund fills a block's pot up to this amount, in wei. */
  minPot: uint(80n),
  /** Whether unearned redundancy shares go to later turn-holders (RW-12). */
  rollover: Schema.Boolean,
  /** Whether a block's prover fees are paid only for the proof of its assignee (RW-13). */
  assignedBlocks: Schema.Boolean,
  /** Idle time from which flags count, in seconds (FM-7). */
  signalIdle: Uint32
}).check(
  Schema.makeFilter(({ refundMaxBaseFee, rollover, updateBlocks }) =>
    updateBlocks > 0 || (refundMaxBaseFee === 0n && !rollover) || "an `updateBlocks` for the refund and the rollover"
  ),
  Schema.makeFilter(({ minPot, refundMaxBaseFee }) => minPot === 0n || refundMaxBaseFee > 0n || "a settlement fund that pays `minPot`")
)
export type MarketRules = typeof MarketRules.Type

export const noMarketRules: MarketRules = {
  refundMaxBaseFee: 0n,
  refundBlockGas: 0,
  refundUpdateGas: 0,
  updateBlocks: 0,
  updateInterval: 0,
  minPot: 0n,
  rollover: false,
  assignedBlocks: false,
  signalIdle: 0
}

/** Parameters of the protocol, or a part of them. */
export interface WithMarket {
  readonly market?: MarketRules | undefined
}

export const rulesOf = ({ market }: WithMarket): MarketRules => market ?? noMarketRules

export const hasFund = (parameters: WithMarket): boolean => rulesOf(parameters).refundMaxBaseFee > 0n

/**
 * The gas that the fund refunds for an update with so many new blocks.
 *
 * @param elapsed seconds since the last update
 */
export const refundGas = (rules: MarketRules, blocks: number, elapsed: bigint = 0n): bigint => {
  const { refundBlockGas, refundMaxBaseFee, refundUpdateGas, updateBlocks, updateInterval } = rules
  if (refundMaxBaseFee === 0n) return 0n
  const isDue = updateInterval > 0 && elapsed >= updateInterval
  const fixed = BigInt(refundUpdateGas) * BigInt(isDue ? updateBlocks : Math.min(blocks, updateBlocks)) / BigInt(updateBlocks)
  return fixed + BigInt(refundBlockGas) * BigInt(blocks)
}

/** The refund for such an update in wei, if the fund holds enough. */
export const refundDue = (rules: MarketRules, blocks: number, baseFee: bigint, elapsed: bigint = 0n): bigint =>
  refundGas(rules, blocks, elapsed) * (baseFee < rules.refundMaxBaseFee ? baseFee : rules.refundMaxBaseFee)

/** What the fund adds to a block's pot, if it holds enough. */
export const topUpDue = ({ minPot }: Pick<MarketRules, "minPot">, proverFees: bigint): bigint => proverFees < minPot ? minPot - proverFees : 0n
