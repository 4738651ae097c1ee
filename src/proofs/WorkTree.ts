/**
 * Which proofs were merged, by whom, and the digest of all work that L1 computes again from an update.
 */
import { Result } from "effect"
import { createHash } from "node:crypto"
import { bytesToHex, concat, encodePacked, hexToBytes, size, slice } from "viem/utils"
import { type Address, type HexBytes, toAddress } from "../domain/Hash.ts"
import type { Leaf } from "../domain/Proof.ts"

const addressLength = 20

/** The merges that led to the proof of a range of blocks. */
export interface WorkTree {
  /** For each block, how many merges end with it. `[0, 1, 1]` is (1 2) 3, and `[0, 0, 2]` is 1 (2 3). */
  readonly merges: ReadonlyArray<number>
  /** Who merged, one for each merge, in the order of `merges`. */
  readonly mergers: ReadonlyArray<Address>
}

/** The tree of a single block. */
export const unmerged: WorkTree = { merges: [0], mergers: [] }

/** The maximum number of blocks in a work tree, because one byte counts the merges that end with a block. */
export const maxMergedBlocks = 256

/** Returns the size in bytes of an encoded work tree of `blocks` blocks. */
export const workTreeLength = (blocks: number): number => blocks + addressLength * (blocks - 1)

/** Encodes the tree's shape, one byte for each block. It precedes the proof in an update. */
export const encodeMerges = ({ merges }: WorkTree): HexBytes => bytesToHex(Uint8Array.from(merges))

/** Writes a tree for other provers: the merges, a byte for each block, then the mergers. */
export const encodeWorkTree = (tree: WorkTree): HexBytes =>
  concat([encodeMerges(tree), ...tree.mergers.map((merger) => merger.toLowerCase() as HexBytes)])

/** Decodes the work tree of `blocks` blocks. Fails with the reason if its size or shape is wrong. */
export const decodeWorkTree = (bytes: HexBytes, blocks: number): Result.Result<WorkTree, string> => {
  const length = workTreeLength(blocks)
  if (size(bytes) !== length)
    return Result.fail(`its tree has ${size(bytes)} bytes, not ${length} for ${blocks} blocks`)
  const merges = [...hexToBytes(slice(bytes, 0, blocks))]
  let open = 0
  for (const count of merges) {
    open += 1 - count
    if (open < 1) return Result.fail("it merges more proofs than there are")
  }
  if (open !== 1) return Result.fail("its proofs are not merged into one")
  const mergers = Array.from(
    { length: blocks - 1 },
    (_, i) => toAddress(slice(bytes, blocks + i * addressLength, blocks + (i + 1) * addressLength))
  )
  return Result.succeed({ merges, mergers })
}

/** Joins the trees of two neighbours by one merge. */
export const joinWorkTrees = (left: WorkTree, right: WorkTree, merger: Address): WorkTree => ({
  merges: [...left.merges, ...right.merges.with(-1, right.merges.at(-1)! + 1)],
  mergers: [...left.mergers, ...right.mergers, merger]
})

/** The first 31 bytes of SHA-256, as a number. */
const digest = (message: HexBytes): bigint =>
  BigInt(`0x${createHash("sha256").update(hexToBytes(message)).digest("hex")}`) >> 8n

/** Hashes a block's hash, prover, fees and gas into its leaf of the work tree. */
const digestBlock = ({ blockHash, prover, proverFees, proverGas }: Leaf): bigint =>
  digest(encodePacked(["bytes32", "address", "uint96", "uint64"], [blockHash, prover, proverFees, proverGas]))

/** The digest of who proved and merged what, as the merge circuit and L1 compute it. */
export const digestWork = (leaves: ReadonlyArray<Leaf>, { mergers, merges }: WorkTree): bigint => {
  const open: Array<bigint> = []
  let merged = 0
  for (const [i, leaf] of leaves.entries()) {
    open.push(digestBlock(leaf))
    for (let left = merges[i]!; left > 0; left--) {
      const right = open.pop()!
      open.push(digest(encodePacked(["uint256", "uint256", "address"], [open.pop()!, right, mergers[merged++]!])))
    }
  }
  return open[0]!
}
