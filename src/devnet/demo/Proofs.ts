/**
 * The proofs that a devnet's nodes have made, and the heaviest tree among them. Pure.
 */
import type { Address, ProofId } from "../../domain/Hash.ts"
import type { Forest, ForestProof } from "../../prover/api/NodeState.ts"

/** The blocks after `from`, up to `to`. */
export interface Range {
  readonly from: number
  readonly to: number
}

export interface SeenProof extends Range {
  /** Undefined for a merge until its node has told of it. */
  readonly maker: Address | undefined
}

/** In the order in which they were first seen. */
export type SeenProofs = ReadonlyMap<ProofId, SeenProof>

/** A block's proof names its prover. Only the node that has made a merge knows that it is its own. */
export const withProofs = (seen: SeenProofs, proofs: ReadonlyArray<ForestProof>): SeenProofs => {
  const added = proofs.filter(({ id }) => !seen.has(id)).map(({ from, id, provers, to }) => {
    return [id, { from, to, maker: provers.length === 1 ? provers[0] : undefined }] as const
  })
  return added.length === 0 ? seen : new Map([...seen, ...added])
}

export const proofsWithin = (seen: SeenProofs, { from, to }: Range): SeenProofs => {
  return new Map([...seen].filter(([, proof]) => proof.to > from && proof.to <= to))
}

/** The pieces of a node's heaviest tree, oldest first. */
export const heaviestIn = ({ heaviest, proofs }: Forest): ReadonlyArray<Range> => {
  return heaviest.flatMap((piece) => proofs.find(({ id }) => id === piece) ?? [])
}

/**
 * Nodes learn of a proof at different moments. The tree of the one that knows most reaches furthest in the fewest
 * pieces.
 */
export const heaviestAmong = (forests: ReadonlyArray<Forest>, settled: number): ReadonlyArray<Range> => {
  const reach = (tree: ReadonlyArray<Range>): number => tree.at(-1)?.to ?? 0
  const trees = forests.map((forest) => heaviestIn(forest).filter(({ to }) => to > settled))
  return trees.toSorted((one, other) => reach(other) - reach(one) || one.length - other.length)[0] ?? []
}
