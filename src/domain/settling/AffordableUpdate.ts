/**
 * Lists the smaller updates to try when the largest exceeds the budget, the balance or the limit of its loss (ND-3).
 * Pure.
 */
import type { CallGas } from "../fees/CallGas.ts"
import type { Hold } from "../outbox/Activity.ts"
import { isLossLimit } from "../outbox/GasPolicy.ts"
import type { Weight } from "../outbox/NextStep.ts"
import { blocksIn, cutPlan } from "./SmallerUpdate.ts"
import type { UpdatePlan, UpdatePolicy } from "./UpdatePlan.ts"

/** An update with its gas, and its earnings in wei. */
export interface WeighedUpdate {
  readonly plan: UpdatePlan
  readonly weight: Weight & { readonly worth: bigint }
}

/** Whether a smaller update might pass where this hold keeps one back. */
export const isUnaffordable = (hold: Hold | undefined): boolean =>
  hold?._tag === "GasTooDear" ? isLossLimit(hold.bound) : hold?._tag === "BudgetSpent" || hold?._tag === "AccountEmpty"

/** Estimates the gas and the earnings of an update from those of another one. */
export const estimateFrom = (known: WeighedUpdate, plan: UpdatePlan, gas: CallGas): WeighedUpdate => {
  const [before, blocks] = [BigInt(blocksIn(known.plan)), BigInt(blocksIn(plan))]
  const ancestryOf = ({ endIsCheckpoint }: UpdatePlan): bigint => endIsCheckpoint ? 0n : gas.ancestry
  const estimate = known.weight.gas + gas.block * (blocks - before) + ancestryOf(plan) - ancestryOf(known.plan)
  // A rollup's own verifier may need less for a block than `gas` says.
  const least = known.weight.gas * (blocks < before ? blocks : before) / before
  const worth = known.weight.worth * blocks / before
  // It may also need far more. Then only L1's estimate of the smaller update tells whether that is affordable.
  const mayBeLeast = gas.isGuess === true && blocks < before
  return { plan, weight: { kind: "update", gas: mayBeLeast || estimate < least ? least : estimate, worth } }
}

/**
 * The half of an update, the half of that, and so on. One below the usual size must pay for itself, because the
 * fixed gas of many such updates would burn the rest of the budget for a few blocks.
 */
export const smallerUpdates = (
  largest: WeighedUpdate,
  { blocksPerUpdate, maxHeaders }: Pick<UpdatePolicy, "blocksPerUpdate" | "maxHeaders">,
  gas: CallGas
): ReadonlyArray<WeighedUpdate> => {
  const smaller: Array<WeighedUpdate> = []
  for (let blocks = blocksIn(largest.plan);;) {
    const half = Math.floor(blocks / 2)
    const wanted = blocks > blocksPerUpdate ? Math.max(half - half % blocksPerUpdate, blocksPerUpdate) : half
    const { plan, weight } = estimateFrom(largest, cutPlan(largest.plan, wanted, maxHeaders), gas)
    if (blocksIn(plan) >= blocks) return smaller
    blocks = blocksIn(plan)
    smaller.push({ plan, weight: { ...weight, mustPay: blocks < blocksPerUpdate } })
  }
}
