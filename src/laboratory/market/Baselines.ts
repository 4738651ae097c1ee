/**
 * Price rules that lignum does not have, as yardsticks for its own. Only the pure engine runs them.
 * lignum's rule without the signal is that of EIP-4844, so that one needs no entry.
 */
import { ProverPrice } from "../../domain/Amount.ts"
import { highestPrice, type PriceRule } from "../../domain/fees/ProverPrice.ts"

/** A block, and what its provers needed for a unit of prover gas. */
export interface PricedBlock {
  readonly price: bigint
  readonly used: bigint
  readonly needed: bigint
  /** Seconds since the start: of the block, and of the next one. */
  readonly second: number
  readonly nextSecond: number
}

type Baseline = (rule: Pick<PriceRule, "floor" | "target">, before: PricedBlock) => bigint

const month = 30 * 86_400

const baselines = {
  /** A full block raises the price by an eighth, and an empty one lowers it by an eighth. */
  "eip-1559": ({ target }, { price, used }) => price + price * (used - target) / target / 8n,
  /** Once a month, a well-informed vote moves a constant by a factor of 1.5. */
  "governance": ({ target }, { needed, nextSecond, price, second, used }) => {
    if (Math.floor(nextSecond / month) === Math.floor(second / month)) return price
    if (price < needed || used > target) return price * 3n / 2n
    return price * 2n / 3n >= needed && 3n * used <= 2n * target ? price * 2n / 3n : price
  }
} satisfies Record<string, Baseline>

export type BaselineName = keyof typeof baselines

/** The price of the block after another. */
export const baselinePrice = (name: BaselineName, rule: PriceRule, before: PricedBlock): ProverPrice => {
  const price = baselines[name](rule, before)
  return ProverPrice.make(price < rule.floor ? rule.floor : price < highestPrice ? price : highestPrice)
}
