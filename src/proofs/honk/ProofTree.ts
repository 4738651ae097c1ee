/**
 * UltraHonk's proofs of ranges, as provers exchange them.
 */
import { Result } from "effect"
import { concat, numberToHex, size, slice } from "viem/utils"
import type { Address, HexBytes } from "../../domain/Hash.ts"
import { decodeWorkTree, encodeWorkTree, joinWorkTrees, type WorkTree, workTreeLength } from "../WorkTree.ts"

/** Length of a proof that other proofs verify. It is the same for all circuits. */
export const proofLength = 410 * 32

/** The circuits whose proofs other proofs verify, in the order of their numbers in `circuits/noir/part.nr`. */
export const partCircuits = ["block", "merge", "append"] as const
export type PartCircuit = typeof partCircuits[number]

/** The proof of a range of blocks with the merges that led to it. */
export interface ProofTree extends WorkTree {
  /** The circuit of the last step. */
  readonly circuit: PartCircuit
  readonly proof: HexBytes
}

/**
 * Writes a tree for other provers: the circuit's number, the merges, a byte for each block, then the mergers, then the
 * proof.
 */
export const encodeTree = (tree: ProofTree): HexBytes =>
  concat([numberToHex(partCircuits.indexOf(tree.circuit), { size: 1 }), encodeWorkTree(tree), tree.proof])

/** Decodes the proof tree of `blocks` blocks. Fails with the reason if its size, circuit or shape is wrong. */
export const decodeTree = (bytes: HexBytes, blocks: number): Result.Result<ProofTree, string> => {
  const mergersEnd = 1 + workTreeLength(blocks)
  if (size(bytes) !== mergersEnd + proofLength)
    return Result.fail(`it has ${size(bytes)} bytes, not ${mergersEnd + proofLength} for ${blocks} blocks`)
  const number = Number(slice(bytes, 0, 1))
  const circuit = partCircuits[number]
  if (circuit === undefined || (circuit === "block") !== (blocks === 1))
    return Result.fail(`circuit ${number} does not prove ${blocks} blocks`)
  return Result.map(decodeWorkTree(slice(bytes, 1, mergersEnd), blocks), (tree) => ({
    circuit,
    ...tree,
    proof: slice(bytes, mergersEnd)
  }))
}

/** Joins the trees of two neighbours by one merge. */
export const joinTrees = (left: ProofTree, right: ProofTree, merger: Address) => ({
  circuit: "merge" as const,
  ...joinWorkTrees(left, right, merger)
})

/** Adds blocks to a tree, by one merge for each. */
export const appendToTree = (tree: ProofTree, blocks: number, merger: Address) => ({
  circuit: "append" as const,
  merges: [...tree.merges, ...Array.from({ length: blocks }, () => 1)],
  mergers: [...tree.mergers, ...Array.from({ length: blocks }, () => merger)]
})
