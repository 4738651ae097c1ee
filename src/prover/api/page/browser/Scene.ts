/**
 * Builds the scene of the proof forest: a tree for each range of blocks that has a proof, with the trees that it was
 * merged from.
 *
 * Nothing is laid out: x is the block, and y follows from the number of blocks.
 */
import type { State } from "./NodeStream.ts"

type Forest = State["forest"]
export type Block = Forest["blocks"][number]
export type Proof = Forest["proofs"][number]
export type Update = Forest["updates"][number]

/** All proofs of the same blocks: those after `from` up to `to`. */
export interface Tree {
  readonly from: number
  readonly to: number
  /** The proof that counts is the first: one that L1 paid for, or that is in the heaviest tree. */
  readonly proofs: ReadonlyArray<Proof>
  /** Whether it belongs to the heaviest tree. */
  readonly isLit: boolean
}

export interface Scene {
  readonly blocks: ReadonlyArray<Block>
  /** Trees by their last block, the widest first. */
  readonly trees: ReadonlyMap<number, ReadonlyArray<Tree>>
  readonly updates: ReadonlyArray<Update>
  /** The last block of the forest. The chain may be longer. */
  readonly newest: number
  /** The number of blocks of the widest tree. */
  readonly widest: number
}

type Growing = { -readonly [Key in keyof Tree]: Tree[Key] } & { proofs: Array<Proof> }

/** Returns a tree's height. It is 0 for a single block, and grows by one when the number of blocks doubles. */
export const levelOf = ({ from, to }: { readonly from: number; readonly to: number }): number => Math.log2(to - from)

/**
 * Returns the adjacent trees from which a tree was merged, the last one first. Blocks without a proof of their own are
 * left out.
 */
export const branchesOf = <T extends Pick<Tree, "from" | "to">>(
  trees: ReadonlyMap<number, ReadonlyArray<T>>,
  { from, to }: Pick<Tree, "from" | "to">
): ReadonlyArray<T> => {
  const branches: Array<T> = []
  for (let end = to; end > from;) {
    const branch = trees.get(end)?.find((tree) => tree.from >= from && tree.to - tree.from < to - from)
    if (branch !== undefined) branches.push(branch)
    end = branch?.from ?? end - 1
  }
  return branches
}

const groupByEnd = (proofs: ReadonlyArray<Proof>): Map<number, Array<Growing>> => {
  const trees = new Map<number, Array<Growing>>()
  for (const proof of proofs) {
    const ending = trees.get(proof.to)
    const tree = ending?.find(({ from }) => from === proof.from)
    if (tree !== undefined) tree.proofs.push(proof)
    else {
      const grown = { from: proof.from, to: proof.to, proofs: [proof], isLit: false }
      if (ending === undefined) trees.set(proof.to, [grown])
      else ending.push(grown)
    }
  }
  for (const ending of trees.values()) if (ending.length > 1) ending.sort((left, right) => left.from - right.from)
  return trees
}

/** Moves the proof that `isFirst` finds to the front. */
const putFirst = (proofs: Array<Proof>, isFirst: (proof: Proof) => boolean): void => {
  const at = proofs.findIndex(isFirst)
  if (at > 0) proofs.unshift(...proofs.splice(at, 1))
}

/** Returns the update that settled a block, or undefined if the scene has none. */
export const updateOf = ({ updates }: Pick<Scene, "updates">, block: number): Update | undefined =>
  updates.find(({ from, to }) => from < block && block <= to)

/**
 * Groups a forest's proofs into trees, marks the heaviest tree with its branches, and puts each tree's proof that
 * counts first.
 */
export const sceneOf = ({ blocks, heaviest, proofs, updates }: Forest): Scene => {
  const trees = groupByEnd(proofs)
  const inHeaviest = new Set(heaviest)
  const light = (tree: Growing): void => {
    tree.isLit = true
    branchesOf(trees, tree).forEach(light)
  }
  let widest = 1
  for (const ending of trees.values())
    for (const tree of ending) {
      widest = Math.max(widest, tree.to - tree.from)
      if (tree.proofs.some(({ id }) => inHeaviest.has(id))) light(tree)
      if (tree.proofs.length === 1) continue
      const paid = updateOf({ updates }, tree.to)?.provers ?? []
      putFirst(tree.proofs, ({ id, provers }) => inHeaviest.has(id) || provers.every((prover) => paid.includes(prover)))
    }
  return { blocks, trees, updates, newest: blocks.at(-1)?.number ?? 0, widest }
}

/** The block with a number. The forest has all blocks from the first to the last. */
export const blockOf = ({ blocks }: Scene, number: number): Block | undefined =>
  blocks[number - (blocks[0]?.number ?? 0)]

/** The trees over a block, the lowest first. */
export const treesOver = ({ trees, widest }: Scene, block: number): ReadonlyArray<Tree> => {
  const found: Array<Tree> = []
  for (let end = block; end < block + widest; end++)
    found.push(...(trees.get(end) ?? []).filter(({ from }) => from < block))
  return found.sort((left, right) => left.to - left.from - (right.to - right.from))
}

/**
 * Counts each prover's blocks in the forest. Only a block's first single-block proof counts, so a block that is only in
 * merged proofs counts for no prover.
 */
export const shares = ({ trees }: Scene): ReadonlyMap<string, number> => {
  const blocks = new Map<string, number>()
  for (const ending of trees.values())
    for (const { from, proofs, to } of ending) {
      const prover = proofs[0]!.provers[0]!
      if (to === from + 1) blocks.set(prover, (blocks.get(prover) ?? 0) + 1)
    }
  return blocks
}
