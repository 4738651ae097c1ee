/**
 * Fits an update into the budget of a node that buys its merges and its final proof (OC-8).
 */
import type { Range } from "../planning/Atom.ts"
import { reserveAssemblyCost, minAssemblyCost, type Prices } from "../planning/pay/Buying.ts"
import { blocksIn, truncatePlan } from "./UpdateChoice.ts"
import type { UpdatePlan, UpdatePolicy } from "./UpdatePlan.ts"

/**
 * Returns the funds that a plan may spend. A short update must not take the last money from the blocks that are still
 * being proven.
 */
export const fundsFor = (
  plan: UpdatePlan,
  prices: Prices,
  running: ReadonlyArray<Range>,
  policy: UpdatePolicy
): Prices => {
  const fullAt = plan.end.number - blocksIn(plan) + policy.blocksPerUpdate
  const rest = running.filter(({ to }) => to > plan.end.number && to <= fullAt)
  return rest.length === 0
    ? prices
    : reserveAssemblyCost(prices, Math.max(...rest.map(({ to }) => to)) - plan.end.number)
}

/**
 * Whether the budget turns some proofs into a final proof. A host refuses a merge that leaves too little for that
 * proof.
 */
export const coversAssembly = (prices: Prices, pieces: number): boolean => {
  const whole = minAssemblyCost(prices, pieces)
  const merges = whole - minAssemblyCost(prices, 1)
  return whole <= prices.left && merges <= reserveAssemblyCost(prices).left
}

/** The longest part of a plan that the budget covers, or else its shortest part. */
export const trimPlanToBudget = (plan: UpdatePlan, prices: Prices, { maxHeaders }: UpdatePolicy): UpdatePlan => {
  const first = plan.pieces[0]!
  const last = plan.pieces.findLast((_, i) => coversAssembly(prices, i + 1)) ?? first
  return truncatePlan(plan, last.statement.to.number - first.statement.from.number, maxHeaders)
}
