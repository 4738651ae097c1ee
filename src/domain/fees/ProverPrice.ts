/**
 * The price rule (FM-2): price = floor · e^(excess / fraction), in integers from end to end.
 *
 * Excess moves by two forces. Demand is that of EIP-4844: prover gas used above the target. The backlog is what demand
 * alone never shows: prover gas that L1 waits for beyond the target lag shows that proving is paid too little.
 *
 *     demand  = excess + used − target
 *     excess' = max(0, demand, min(demand + min(⌊backlogWeight · overdue⌋, backlogStep), backlogCeiling))
 *
 * `overdue` is the prover gas of unsettled blocks whose checkpoint is older than `targetLag`. Only an older rollup with
 * `price.backlog` has a `backlogStep` above 0. It then equals the target, and `backlogCeiling` is 8 · fraction, so a
 * backlog lifts the price to at most e^8 times the floor. With `demand: false`, `used` counts as the target while
 * blocks are overdue, and as 0 otherwise. Only the backlog then raises the excess, which drains once no block is
 * overdue.
 */
import { Schema } from "effect"
import { ProverGas, ProverPrice, Wei } from "../Amount.ts"
import { type Header, signalOne } from "../Block.ts"

/** A factor of the price rule as a fraction, because the useful ones lie well below 1. */
export const Ratio = Schema.Struct({
  numerator: ProverGas,
  denominator: ProverGas.check(Schema.isGreaterThanBigInt(0n))
})
export type Ratio = typeof Ratio.Type

/** Parameters of the price rule. */
export class PriceRule extends Schema.Class<PriceRule>("lignum/PriceRule")({
  /** Lowest price, in wei per prover gas. Below some hundred wei, rounding would keep the price from falling. */
  floor: ProverPrice,
  /** Prover gas per block at which the excess stands still; above 0, or no price would ever fall. */
  target: ProverGas.check(Schema.isGreaterThanBigInt(0n)),
  /**
   * How much excess, in prover gas, multiplies the price by e; above 0, and below 2^56 so that a contract can follow in
   * 256 bits.
   */
  fraction: ProverGas.check(Schema.isBetweenBigInt({ minimum: 1n, maximum: (1n << 56n) - 1n })),
  /**
   * Weight k of overdue prover gas: so much of it joins the excess in every block.
   *
   * Choose block time / target lag. The backlog that one more target lag of blocks at the target leaves then moves the
   * price as fast as a full block does, so that the price answers within some target lags: slower than provers can
   * react to a price, yet long before the proof deadline (48 target lags). At k = 1 the ten blocks that a devnet makes
   * in one target lag would raise the price a hundred thousandfold in a single block.
   */
  backlogWeight: Ratio,
  /**
   * The most prover gas that the backlog adds to the excess in one block. Choose the target: a large backlog then
   * replaces missing demand and no more. So the price rises while users pay it and stands when none do, and it never
   * moves faster than after a full block of twice the target.
   */
  backlogStep: ProverGas,
  /**
   * Excess, in prover gas, up to which the backlog can lift it; demand alone may lift it further. It bounds how long a
   * backlog is felt: once it is gone, an excess that it made falls to 0 within ceiling / target blocks without demand.
   */
  backlogCeiling: ProverGas,
  /**
   * False if demand does not move the price. Users who never see the price do not answer it, so it would rise without
   * end.
   */
  demand: Schema.optionalKey(Schema.Boolean),
  /** The highest price of a header, with the provers' multiplier. */
  ceiling: Schema.optionalKey(ProverPrice)
}) {}

/**
 * The usual rule for blocks of some size: half a block of prover gas holds the price, and each full block raises it by
 * an eighth.
 *
 * @param blockGas prover gas of a full block
 * @param pace `blockTime` and `targetLag` in the same unit
 * @param backlog whether overdue blocks raise the price
 */
export const usualRule = (
  floor: ProverPrice,
  blockGas: ProverGas,
  pace: { readonly blockTime: bigint; readonly targetLag: bigint },
  backlog = true
): PriceRule => {
  const target = ProverGas.make(blockGas / 2n)
  // e^(2 / 17) is 1.125.
  const fraction = ProverGas.make((target * 17n) / 2n)
  return new PriceRule({
    floor,
    target,
    fraction,
    backlogWeight: { numerator: ProverGas.make(pace.blockTime), denominator: ProverGas.make(pace.targetLag) },
    backlogStep: backlog ? target : ProverGas.make(0n),
    backlogCeiling: ProverGas.make(8n * fraction)
  })
}

/**
 * `factor · e^(numerator / denominator)`, rounded down, by the integer Taylor series of EIP-4844 (`fake_exponential`):
 *
 *     i := 1; sum := 0; term := factor · denominator
 *     while term > 0:
 *       sum := sum + term
 *       term := ⌊term · numerator / (denominator · i)⌋        one division, after the multiplication
 *       i := i + 1
 *     answer ⌊sum / denominator⌋
 *
 * Every division rounds down, so the result is never above the exact value. A unit lost in one term is worth at most
 * e^x units of the sum (x = numerator / denominator), so over n terms the result is less than 1 + n · e^x / denominator
 * below the exact value. It is monotone in `factor` and in `numerator`, because every step of the loop is.
 *
 * With factor < 2^64, denominator < 2^56 and x ≤ 45, no intermediate value reaches 2^250: Solidity computes the same,
 * bit for bit, in `uint256`. `test/support/vectors/exponential.json` holds results to compare with.
 */
export const integerExponential = (factor: bigint, numerator: bigint, denominator: bigint): bigint => {
  let sum = 0n
  let term = factor * denominator
  for (let i = 1n; term > 0n; i++) {
    sum += term
    term = (term * numerator) / (denominator * i)
  }
  return sum / denominator
}

/** The highest price that a header can carry. */
export const highestPrice: ProverPrice = ProverPrice.make((1n << 64n) - 1n)

/** The lowest price of a unit of prover gas, unless the rollup sets another one. */
export const usualFloor: ProverPrice = ProverPrice.make(20n * 10n ** 9n)

/** Converts a value to a prover price, capped at 2^64 - 1 wei per prover gas. */
const capped = (price: bigint): ProverPrice => price < highestPrice ? ProverPrice.make(price) : highestPrice

// e^45 is beyond 2^64, so the cap on the price is reached before this one; it bounds the series' length and its terms.
const largestExponent = 45n

/** The excess from which on every floor above 0 has reached {@link highestPrice}. */
export const largestExcess = (rule: PriceRule): bigint => largestExponent * rule.fraction

/** The price at an excess, at most {@link highestPrice}. */
export const priceAt = (rule: PriceRule, excess: bigint): ProverPrice => {
  const bound = largestExcess(rule)
  return capped(integerExponential(rule.floor, excess < bound ? excess : bound, rule.fraction))
}

/**
 * Returns the price at an excess times the L1 signal's multiplier, which is in millionths. It is capped at 2^64 - 1,
 * but not at the rule's ceiling.
 */
const signalledPrice = (rule: PriceRule, excess: bigint, signalMultiplier: bigint): ProverPrice =>
  capped((priceAt(rule, excess) * signalMultiplier) / signalOne)

/**
 * The price that a header snapshots: the rule's, times the L1 signal's multiplier in millionths, and at most the rule's
 * ceiling and {@link highestPrice} (FM-3, FM-4).
 */
export const snapshotPrice = (rule: PriceRule, excess: bigint, signalMultiplier: bigint): ProverPrice => {
  const price = signalledPrice(rule, excess, signalMultiplier)
  return rule.ceiling !== undefined && price > rule.ceiling ? rule.ceiling : price
}

/**
 * The excess that led to a header's price: the largest one that leads to no higher price. Headers do not carry the
 * excess itself.
 */
export const excessBehind = (
  rule: PriceRule,
  { proverPrice, signalMultiplier }: Pick<Header, "proverPrice" | "signalMultiplier">
): bigint => {
  let low = 0n
  let high = largestExcess(rule)
  while (low < high) {
    const middle = (low + high + 1n) / 2n
    if (signalledPrice(rule, middle, signalMultiplier) <= proverPrice) low = middle
    else high = middle - 1n
  }
  return low
}

/** For a model that carries the excess from block to block: a header at the ceiling forgets the excess beyond it. */
export const excessKept = (
  rule: PriceRule,
  excess: bigint,
  header: Pick<Header, "proverPrice" | "signalMultiplier">
): bigint => header.proverPrice === rule.ceiling ? excessBehind(rule, header) : excess

/**
 * The excess after a block that used `used` prover gas while `overdue` waited beyond the target lag:
 *
 *     demand  = excess + used − target
 *     backlog = min(⌊k · overdue⌋, backlogStep)
 *     excess' = max(0, demand, min(demand + backlog, backlogCeiling))
 *
 * Monotone in all three arguments. The backlog adds at most `backlogStep`, and nothing from `backlogCeiling` on.
 * Where demand does not count, a block is taken to use the target while there is a backlog, and nothing otherwise.
 * With neither demand nor a `backlogStep`, the excess is always 0.
 */
export const nextExcess = (rule: PriceRule, excess: bigint, used: ProverGas, overdue: ProverGas): bigint => {
  if (rule.demand === false && rule.backlogStep === 0n) return 0n
  const counted = rule.demand !== false ? used : overdue > 0n ? rule.target : 0n
  const demand = excess + counted - rule.target
  const weighted = (overdue * rule.backlogWeight.numerator) / rule.backlogWeight.denominator
  const lifted = demand + (weighted < rule.backlogStep ? weighted : rule.backlogStep)
  const limited = lifted < rule.backlogCeiling ? lifted : rule.backlogCeiling
  const next = demand > limited ? demand : limited
  return next > 0n ? next : 0n
}

/** The fee of a transaction that uses `gas` prover gas, at `price` (FM-6). */
export const proverFee = (gas: ProverGas, price: ProverPrice): Wei => Wei.make(gas * price)
