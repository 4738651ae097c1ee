/**
 * Assigns blocks to provers, in a rollup with `assignedBlocks` (RW-13). A new rollup cannot have that mode.
 *
 * In the open race, a prover earns by replacing its rivals' leaves with its own. With assigned blocks, block n belongs
 * to the prover at position n mod `assignees` in the order of provers. `assignees` is the number of provers at the last
 * update, so a registration does not reassign the next update's blocks. Before the first update, or without provers, no
 * block is assigned.
 *
 * The contracts still accept any prover's leaf, so an absent assignee cannot stop the rollup. But a block that another
 * prover, a substitute, has proven has a pot of only the age bonus (RW-6). The block's fees go to the protocol reserve
 * (`Substituted`), the fund adds nothing, and the vault owes nothing. The refund (RW-11) and the reputation (FM-3) do
 * not depend on the assignment. So a rival can destroy a prover's fees by settling its own proof of that prover's
 * block. The shares of a pot default to 83 % for leaves, 1.5 % for merges and 0.5 % for the submission.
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

/**
 * Returns an assignment that agrees with another one from block `first` to `last`, and lists no more provers than
 * blocks.
 */
export const assignmentWithin = (assignment: Assignment, first: number, last: number): Assignment => {
  const among = last - first + 1
  if (assignment.among === 0) return noAssignment
  if (assignment.order.length <= among) return assignment
  const order = assignment.order.slice(0, among)
  for (let block = first; block <= last; block++) order[block % among] = assigneeOf(assignment, block)!
  return { order, among }
}
