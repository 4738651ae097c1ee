/**
 * Assigns blocks to provers (RW-13).
 */
import { Schema } from "effect"
import { Address } from "../Hash.ts"

export const Assignment = Schema.Struct({
  /** The registered provers, in the order of turns. */
  order: Schema.Array(Address),
  /** How many of the first places blocks go round: the provers at the last update. 0 if blocks are not assigned. */
  among: Schema.Int
})
export type Assignment = typeof Assignment.Type

export const noAssignment: Assignment = { order: [], among: 0 }

/** The only prover whose proof earns a block's prover fees; `undefined` if that of any prover does. */
export const assigneeOf = ({ among, order }: Assignment, block: number): Address | undefined =>
  among === 0 || order.length === 0 ? undefined : order[block % among % order.length]

/** An assignment that agrees with another one from block `first` to `last`, and lists no more provers than blocks. */
export const assignmentWithin = (assignment: Assignment, first: number, last: number): Assignment => {
  const among = last - first + 1
  if (assignment.among === 0) return noAssignment
  if (assignment.order.length <= among) return assignment
  const order = assignment.order.slice(0, among)
  for (let block = first; block <= last; block++) order[block % among] = assigneeOf(assignment, block)!
  return { order, among }
}
