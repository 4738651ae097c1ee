/**
 * Decides whether a node buys a proof from a proving service (OC-8). Amounts are in wei.
 *
 * Only the prover's command can tell a proof's price, once it has executed the block. So the decision is made twice.
 * The host makes it with the real price, just before the purchase. The planner and the settler make it first, with the
 * prices of recent proofs, so that they do not announce work that the host will refuse. Their guess errs low, and
 * forgets: too little costs an execution, but too much would keep the node from ever asking again.
 *
 * Example: block 6 earns 3 gwei. The command asks 5, so the host refuses. The planner now skips block 6, and block 7 of
 * the same size. Once block 6 has waited, its bonus raises its pay to 5 gwei, and the planner starts it again.
 *
 * What a proof earns:
 * - A merge earns its blocks' mean merge share.
 * - The final proof earns the submitter's share, and after `settling.patience` all that the update pays the node.
 * - A redundant proof must earn the cost of all its parts.
 *
 * Cancelling an order returns nothing. So a buyer orders only two seconds after announcing a task, in which a collision
 * can show, and never yields after that. It makes no trials, but its first proof runs to the end, so that it learns its
 * speed. Beside a faster prover, it buys the final proof only after `settling.patience` plus four of that prover's
 * proofs. After a restart, the settler first finishes the update whose proof it has ordered.
 *
 * `Buying.long.test.ts` requires that a node buys at most 1.1 proofs for each one that L1 pays.
 */
import { Schema } from "effect"
import { shortAmount } from "../../AmountText.ts"
import { day } from "../../outbox/Budget.ts"

const Amount = Schema.BigIntFromString

/** Why a proof is not bought. */
export const Declined = Schema.TaggedUnion({
  TooDear: { cost: Amount, worth: Amount },
  OverBudget: { cost: Amount, left: Amount }
})
export type Declined = typeof Declined.Type

/** Says why a proof is not bought: its cost, beside its earnings or the rest of the daily budget. */
export const explainDeclined = (why: Declined): string =>
  why._tag === "TooDear"
    ? `it would cost ${shortAmount(why.cost, why.worth)} to buy, and earns ${shortAmount(why.worth, why.cost)}`
    : `it would cost ${shortAmount(why.cost, why.left)} to buy, ` +
      `and ${shortAmount(why.left, why.cost)} is left of \`buying.dailyBudget\``

export interface Funds {
  /** What is left of the budget for 24 hours. */
  readonly left: bigint
  /** Whether the operator allows proofs that cost more than they earn. */
  readonly atLoss: boolean
}

/**
 * Declines a proof that costs more than it earns, unless `atLoss`, or than the budget has. Undefined if it may be
 * bought.
 */
export const whyNotBuy = ({ atLoss, left }: Funds, cost: bigint, worth: bigint): Declined | undefined => {
  if (cost > worth && !atLoss) return { _tag: "TooDear", cost, worth }
  return cost > left ? { _tag: "OverBudget", cost, left } : undefined
}

/** What a proof is, as far as its price goes. */
export interface Product {
  /** `block`, `merge` or `submission`. */
  readonly kind: string
  /** Its last block. */
  readonly block: number
  /** The block's prover gas, and 0 for the other kinds. */
  readonly gas: bigint
}

/** The most that a command has asked for a proof. */
export interface AskedPrice extends Product {
  readonly cost: bigint
  /** In milliseconds. */
  readonly age: number
}

export interface Prices extends Funds {
  /** The newest first. */
  readonly asked: ReadonlyArray<AskedPrice>
  /** What the last day's orders without a proof have cost, by block. */
  readonly lost: ReadonlyMap<number, bigint>
}

/** The age in milliseconds from which an asked price no longer keeps the node from trying. */
export const forgottenAfter = 10 * 60_000

/** The number of recent prices of a kind that a guess uses. One odd block must not stop all others. */
const compared = 3

/** Returns the smaller of two amounts. */
const lower = (one: bigint, other: bigint): bigint => one < other ? one : other
/** Returns the larger of two amounts. */
const higher = (one: bigint, other: bigint): bigint => one > other ? one : other

/**
 * Returns a lower estimate of a proof's cost. A service charges a fixed part, so a smaller block is no cheaper for each
 * gas.
 */
export const leastCost = ({ asked }: Prices, { block, gas, kind }: Product): bigint => {
  const recent = asked.filter((price) => price.kind === kind && price.age < forgottenAfter)
  const own = kind === "block" ? recent.find((price) => price.block === block) : undefined
  const guesses = recent.slice(0, compared).map((price) => gas < price.gas ? price.cost * gas / price.gas : price.cost)
  return own?.cost ?? (guesses.length === 0 ? 0n : guesses.reduce(lower))
}

/** Scales an asked price in proportion to a larger block's prover gas. A smaller block keeps the price. */
const scaledUp = (price: AskedPrice, gas: bigint): bigint =>
  gas > price.gas && price.gas > 0n ? price.cost * gas / price.gas : price.cost

/** What the newest proof of a kind has cost, or more for a larger block. Undefined if there was none. */
export const usualCost = ({ asked }: Prices, kind: string, gas = 0n): bigint | undefined => {
  const newest = asked.find((price) => price.kind === kind)
  return newest && scaledUp(newest, gas)
}

/** What the command has last asked for this very block. */
export const quoteOf = ({ asked }: Prices, { block, gas, kind }: Product): bigint | undefined =>
  kind === "block"
    ? asked.find((price) => price.kind === kind && price.block === block && price.gas === gas)?.cost
    : undefined

/**
 * Returns an estimator of a proof's cost: the block's own quote if it has one, and otherwise the day's median price,
 * unless prices have just risen. The estimate is undefined if the day has no price of that kind.
 */
export const likelyCosts = (prices: Prices): (product: Product) => bigint | undefined => {
  const rate = ({ cost, gas }: AskedPrice): number => Number(cost) / Number(gas + 1n)
  const byKind = Map.groupBy(
    prices.asked.filter(({ age }) => age < day).sort((a, b) => rate(a) - rate(b)),
    ({ kind }) => kind
  )
  return (product) => {
    const known = byKind.get(product.kind)
    return known &&
      (quoteOf(prices, product) ??
        higher(scaledUp(known[(known.length - 1) >> 1]!, product.gas), leastCost(prices, product)))
  }
}

/** Returns the funds less the likely cost of the merges and the final proof, without which no proof is paid. */
export const reserveAssemblyCost = (prices: Prices, pieces = 1): Prices => {
  const likely = likelyCosts(prices)
  const costOf = (kind: string): bigint => likely({ kind, block: 0, gas: 0n }) ?? 0n
  const left = prices.left - lower(prices.left, costOf("submission") + BigInt(pieces - 1) * costOf("merge"))
  return { ...prices, left }
}

/** What the next block and a final proof would cost together, if the budget has less. */
export const budgetLacks = (prices: Prices): { readonly cost: bigint; readonly left: bigint } | undefined => {
  const cost = (usualCost(prices, "block") ?? 0n) + (usualCost(prices, "submission") ?? 0n)
  return cost > prices.left ? { cost, left: prices.left } : undefined
}

/** The last block of the newest final proof that a command has asked to buy. */
export const lastOrdered = ({ asked }: Prices): number | undefined =>
  asked.find(({ kind }) => kind === "submission")?.block

/** The least that it should cost to turn some proofs into a final proof. */
export const minAssemblyCost = (prices: Prices, pieces: number): bigint => {
  const costOf = (kind: string): bigint => leastCost(prices, { kind, block: 0, gas: 0n })
  return costOf("submission") + BigInt(pieces - 1) * costOf("merge")
}

/**
 * What a redundant proof of an update should cost (RW-4). Undefined until the node has bought each kind of proof,
 * because a turn that stops halfway earns nothing.
 *
 * @param gases of the blocks that the node has to prove
 */
export const redundantCost = (prices: Prices, gases: ReadonlyArray<bigint>, merges: number): bigint | undefined => {
  const costs = [
    ...gases.map((gas) => usualCost(prices, "block", gas)),
    ...Array.from({ length: merges }, () => usualCost(prices, "merge")),
    usualCost(prices, "submission")
  ]
  return costs.every((cost) => cost !== undefined) ? costs.reduce((sum, cost) => sum + cost) : undefined
}
