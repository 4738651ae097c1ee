/**
 * Atoms: the pieces of work that provers share out. An atom is one block, or a merge of neighbouring proofs (OC-3).
 */
import type { Piece } from "../forest/Forest.ts"

/** The blocks after `from` up to and including `to`, which an atom's proof covers. */
export interface Range {
  readonly from: number
  readonly to: number
}

export interface BlockAtom extends Range {
  readonly kind: "block"
}

export interface MergeAtom<P extends Piece = Piece> extends Range {
  readonly kind: "merge"
  /** Two neighbours, or one piece and the blocks after it. */
  readonly parts: MergeParts<P>
}

export type MergeParts<P> = readonly [P, P, ...ReadonlyArray<P>]

export type Atom<P extends Piece = Piece> = BlockAtom | MergeAtom<P>

/** Returns the unit of work that proves one block, with the range from `number - 1` to `number`. */
export const blockAtom = (number: number): BlockAtom => ({ kind: "block", from: number - 1, to: number })

/** Returns the unit of work that merges adjacent proofs, from the start of the first to the end of the last. */
export const mergeAtom = <P extends Piece>(...parts: MergeParts<P>): MergeAtom<P> => ({
  kind: "merge",
  from: parts[0].from,
  to: parts.at(-1)!.to,
  parts
})

/** A bound above the number of blocks that one proof ever covers. */
const longest = 2 ** 16

/** Identifies an atom by its range. Two merges of the same range are the same job, even with different parts. */
export type AtomKey = number

/** Packs a range's start and length into one number, as a map key. Lengths are capped at 65,535. */
export const atomKey = ({ from, to }: Range): AtomKey => from * longest + Math.min(to - from, longest - 1)
