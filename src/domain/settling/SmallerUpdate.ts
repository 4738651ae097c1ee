/**
 * Makes an update smaller when L1 cannot take it (ST-1, ST-2). Pure.
 */
import type { Proof } from "../Proof.ts"
import type { UpdatePlan } from "./UpdatePlan.ts"

/** The most blocks that the next updates try, and since when, in milliseconds since 1970. */
export interface SizeLimit {
  readonly blocks: number
  readonly since: number
}

/** The limit doubles this often, in milliseconds, because its cause may have passed. */
const doublingTime = 10 * 60_000

export const blocksAllowed = (limit: SizeLimit | undefined, now: number): number =>
  limit === undefined ? Infinity : limit.blocks * 2 ** Math.floor(Math.abs(now - limit.since) / doublingTime)

export const blocksIn = ({ end, pieces }: UpdatePlan): number => end.number - pieces[0]!.statement.from.number

/** The part of a plan that ends with one of its pieces. */
const planUpTo = (plan: UpdatePlan, { statement: { to: end } }: Proof, index: number): UpdatePlan => {
  const checkpoints = plan.checkpoints.slice(0, plan.checkpoints.findIndex(({ number }) => number >= end.number) + 1)
  const continuedBy = checkpoints.at(-1)!
  const endIsCheckpoint = continuedBy.blockHash === end.hash
  return { pieces: plan.pieces.slice(0, index + 1), end, checkpoints, continuedBy, endIsCheckpoint }
}

/**
 * The largest part of a plan with at most so many blocks, or else its smallest part. An end at a
 * checkpoint is preferred, because it needs no ancestry proof.
 *
 * @param maxHeaders the most blocks from an update's last block to its checkpoint
 */
export const cutPlan = (plan: UpdatePlan, blocks: number, maxHeaders = Infinity): UpdatePlan => {
  if (blocksIn(plan) <= blocks) return plan
  const parts = plan.pieces
    .map((piece, index) => planUpTo(plan, piece, index))
    .filter(({ continuedBy, end }) => continuedBy.number - end.number <= maxHeaders)
  const fitting = parts.filter((part) => blocksIn(part) <= blocks)
  const atCheckpoint = fitting.findLast((part) => part.endIsCheckpoint && 2 * blocksIn(part) > blocks)
  return atCheckpoint ?? fitting.at(-1) ?? parts[0] ?? plan
}

/** The limit that halves a plan; `undefined` if no part of the plan is an update. */
export const halve = (plan: UpdatePlan, now: number, maxHeaders?: number): SizeLimit | undefined => {
  const blocks = Math.floor(blocksIn(plan) / 2)
  return blocksIn(cutPlan(plan, blocks, maxHeaders)) < blocksIn(plan) ? { blocks, since: now } : undefined
}
