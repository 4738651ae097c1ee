/**
 * The price that a rollup's next blocks will pay. It decides whether underpriced blocks are worth a loss (OC-3).
 *
 * A raise reaches an existing chain's headers only after `source.signalDelay`, so L1's multiplier counts at once. The
 * newest header counts too: provers learn of a new floor or ceiling in no other way.
 *
 * Example: the newest header pays 16 at a multiplier of 1.6, and L1 has 6.5. With a ceiling of 40, the price ahead is
 * 40.
 *
 * Known limit: headers lag a change of the ceiling in `terms.json`. During that time, a node accepts losses in vain
 * under a lowered ceiling, and waits needlessly under a raised one.
 */
import { max, min } from "effect/BigInt"
import { type Header, signalOne } from "../Block.ts"
import { epochOf, type FeeSignal, multiplierIn, quietSignal, type SignalRule } from "./FeeSignal.ts"
import { highestPrice } from "./ProverPrice.ts"

type Priced = Pick<Header, "proverPrice" | "signalMultiplier">

/**
 * Predicts the price of the next blocks from the newest header and L1's multiplier. A raise stops at the ceiling, and
 * the result is never below the newest header's price.
 * @param multiplier L1's, in millionths
 */
export const priceAhead = (newest: Priced, multiplier: bigint, ceiling: bigint = highestPrice): bigint => {
  const { proverPrice, signalMultiplier } = newest
  if (signalMultiplier < signalOne) return proverPrice
  return max(proverPrice, min(proverPrice * multiplier / signalMultiplier, ceiling))
}

export interface PricingRules {
  readonly signal: SignalRule
  /** That of the deployment. */
  readonly ceiling: bigint | undefined
}

/** What a node has seen of the price, in the ledger and on L1. */
export interface PriceNews {
  readonly newest: Priced | undefined
  readonly raise: Pick<FeeSignal, "epoch" | "multiplier"> | undefined
}

/**
 * Predicts the price of the next blocks at a time. Undefined before the first header.
 *
 * @param second L1's time
 */
export const priceAheadAt = (second: bigint, news: PriceNews, rules: PricingRules | undefined): bigint | undefined => {
  const { newest, raise } = news
  if (newest === undefined || raise === undefined || rules === undefined) return newest?.proverPrice
  const signal = { ...quietSignal, ...raise, raised: true }
  return priceAhead(newest, multiplierIn(rules.signal, signal, epochOf(rules.signal, second)), rules.ceiling)
}
