/**
 * Chooses the largest update that L1 and the operator allow (ST-1, ST-2, ND-3). Pure. The node and the market's
 * simulator both call `chooseUpdate`.
 *
 * The largest update is the cheapest for each block. But a node that only ever tries the largest one stops for
 * good once that is too much for L1 or for the budget, because the backlog only grows.
 *
 * Example: 64 blocks are proven, and what is left of the budget pays for 20. The choice tries 64, 32 and 16 blocks,
 * and takes 16.
 */
import { Result } from "effect"
import type { CallGas } from "../fees/CallGas.ts"
import type { Hold } from "../outbox/OutboxActivity.ts"
import type { Bid } from "../outbox/Bid.ts"
import { isLossLimit } from "../outbox/GasPolicy.ts"
import type { TransactionEstimate } from "../outbox/NextStep.ts"
import type { Proof } from "../Proof.ts"
import type { Submit } from "./Settling.ts"
import type { UpdatePlan, UpdatePolicy } from "./UpdatePlan.ts"

/** An update's gas, and its earnings in wei. */
export interface Estimate extends Pick<TransactionEstimate, "firstPay"> {
  readonly gas: bigint
  readonly worth: bigint
  readonly bytes?: number
}

export interface UpdateLimits extends Pick<UpdatePolicy, "blocksPerUpdate" | "maxHeaders"> {
  /** The most blocks that L1 is expected to take: see `blocksAllowed`. */
  readonly mostBlocks?: number
  /** What the operator offers for a transaction, or why the transaction must wait. */
  readonly bidFor: (weight: TransactionEstimate) => Result.Result<Bid, Hold>
}

export interface UpdateChoice {
  readonly plan: UpdatePlan
  readonly weight: TransactionEstimate
  /** If no update passes, the plan is the largest one, and this is the reason why that one waits. */
  readonly bid: Result.Result<Bid, Hold>
  /** Whether the operator cannot afford the largest update. */
  readonly isShort: boolean
}

/**
 * Prices the largest allowed part of a plan, and halves it while the operator cannot afford it. Returns the first part
 * that passes, or else the largest one with the reason why it waits.
 */
export const chooseUpdate = (
  proven: UpdatePlan,
  limits: UpdateLimits,
  estimate: (plan: UpdatePlan) => Estimate
): UpdateChoice => {
  const price = (plan: UpdatePlan, mustPay: boolean) => {
    const weight: TransactionEstimate = { ...estimate(plan), kind: "update", mustPay }
    return { plan, weight, bid: limits.bidFor(weight) }
  }
  const largest = price(truncatePlan(proven, limits.mostBlocks ?? Infinity, limits.maxHeaders), false)
  if (Result.isSuccess(largest.bid) || !isUnaffordable(largest.bid.failure)) return { ...largest, isShort: false }
  for (const plan of halvesOf(largest.plan, limits)) {
    // The fixed gas of many tiny updates would burn the rest of the budget for a few blocks.
    const smaller = price(plan, blocksIn(plan) < limits.blocksPerUpdate)
    // Judged by its own earnings alone, a single block would take a turn's whole bounty, and leave the backlog.
    const share = largest.weight.worth! * BigInt(blocksIn(plan)) / BigInt(blocksIn(largest.plan))
    const passes = Result.isSuccess(smaller.bid) && Result.isSuccess(limits.bidFor({ ...smaller.weight, worth: share }))
    if (passes) return { ...smaller, isShort: true }
  }
  return { ...largest, isShort: true }
}

/** Whether the update of a plan books this node's next run (ST-12). */
export const booksRun = ({ ownRunEnd }: Pick<Submit, "ownRunEnd">, { end }: UpdatePlan): boolean =>
  end.number === ownRunEnd

/** Whether a transaction is held because its gas would exceed the operator's limit on losses. */
export const losesTooMuch = (hold: Hold): boolean => hold._tag === "GasTooDear" && isLossLimit(hold.bound)

/** Whether a smaller update might pass where this hold keeps one back. */
const isUnaffordable = (hold: Hold): boolean =>
  losesTooMuch(hold) || hold._tag === "BudgetSpent" || hold._tag === "AccountEmpty"

/** The half of a plan, the half of that, and so on. They keep to multiples of the usual size while they can. */
const halvesOf = (whole: UpdatePlan, { blocksPerUpdate, maxHeaders }: UpdateLimits): ReadonlyArray<UpdatePlan> => {
  const halves: Array<UpdatePlan> = []
  for (let blocks = blocksIn(whole);;) {
    const half = Math.floor(blocks / 2)
    const wanted = blocks > blocksPerUpdate ? Math.max(half - half % blocksPerUpdate, blocksPerUpdate) : half
    const plan = truncatePlan(whole, wanted, maxHeaders)
    if (blocksIn(plan) >= blocks) return halves
    blocks = blocksIn(plan)
    halves.push(plan)
  }
}

/**
 * Estimates an update's gas from another update that L1 has estimated, because making its final proof can take minutes.
 */
export const gasFrom = (known: { plan: UpdatePlan; gas: bigint }, plan: UpdatePlan, gas: CallGas): bigint => {
  const before = BigInt(blocksIn(known.plan))
  const blocks = BigInt(blocksIn(plan))
  const ancestryOf = ({ endIsCheckpoint }: UpdatePlan): bigint => endIsCheckpoint ? 0n : gas.ancestry
  const estimate = known.gas + gas.block * (blocks - before) + ancestryOf(plan) - ancestryOf(known.plan)
  // A rollup's own verifier may need less for a block than `gas` says.
  const least = known.gas * (blocks < before ? blocks : before) / before
  // It may also need far more. Then only L1's estimate of the smaller update tells whether that is affordable.
  const mayBeLeast = gas.isGuess === true && blocks < before
  return mayBeLeast || estimate < least ? least : estimate
}

/** The most blocks that the next updates try after L1 has refused a larger one, and since when, in milliseconds. */
export interface SizeLimit {
  readonly blocks: number
  readonly since: number
}

/** The interval at which a size limit doubles, in milliseconds, because its cause may have passed. */
const doublingTime = 10 * 60_000

/** Returns the most blocks for the next update: the limit, doubled every 10 minutes. Infinity without a limit. */
export const blocksAllowed = (limit: SizeLimit | undefined, now: number): number =>
  limit === undefined ? Infinity : limit.blocks * 2 ** Math.floor((now - limit.since) / doublingTime)

/** The size limit that halves a plan. Undefined if no smaller part of the plan is an update. */
export const halve = (plan: UpdatePlan, now: number, maxHeaders?: number): SizeLimit | undefined => {
  const blocks = Math.floor(blocksIn(plan) / 2)
  return blocksIn(truncatePlan(plan, blocks, maxHeaders)) < blocksIn(plan) ? { blocks, since: now } : undefined
}

/** Returns the number of blocks that an update would settle. */
export const blocksIn = ({ end, pieces }: UpdatePlan): number => end.number - pieces[0]!.statement.from.number

/** The part of a plan that ends with one of its pieces. */
const planUpTo = (plan: UpdatePlan, { statement: { to: end } }: Proof, index: number): UpdatePlan => {
  const checkpoints = plan.checkpoints.slice(0, plan.checkpoints.findIndex(({ number }) => number >= end.number) + 1)
  const continuedBy = checkpoints.at(-1)!
  const endIsCheckpoint = continuedBy.blockHash === end.hash
  return { pieces: plan.pieces.slice(0, index + 1), end, checkpoints, continuedBy, endIsCheckpoint }
}

/**
 * Returns the largest part of a plan with at most `blocks` blocks, or else its smallest part. A part that ends at a
 * checkpoint needs no ancestry proof, so it is preferred if it has more than half of `blocks`.
 *
 * @param maxHeaders the most blocks from an update's last block to its checkpoint
 */
export const truncatePlan = (plan: UpdatePlan, blocks: number, maxHeaders = Infinity): UpdatePlan => {
  if (blocksIn(plan) <= blocks) return plan
  const parts = plan.pieces
    .map((piece, index) => planUpTo(plan, piece, index))
    .filter(({ continuedBy, end }) => continuedBy.number - end.number <= maxHeaders)
  const fitting = parts.filter((part) => blocksIn(part) <= blocks)
  const atCheckpoint = fitting.findLast((part) => part.endIsCheckpoint && 2 * blocksIn(part) > blocks)
  return atCheckpoint ?? fitting.at(-1) ?? parts[0] ?? plan
}
