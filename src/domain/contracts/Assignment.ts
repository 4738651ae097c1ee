/**
 * Assigns blocks to provers (RW-13).
 */
import type { Address } from "../Hash.ts"

export interface Assignment {
  /** The registered provers, in the order of turns. */
  readonly order: ReadonlyArray<Address>
  /** How many of the first places blocks go round: the provers at the last update. 0 if blocks are not assigned. */
  readonly among: number
}

export const noAssignment: Assignment = { order: [], among: 0 }

/** The only prover whose proof earns a block's prover fees; `undefined` if that of any prover does. */
export const assigneeOf = ({ among, order }: Assignment, block: number): Address | undefined =>
  among === 0 || order.length === 0 ? undefined : order[block % among % order.length]
