/**
 * The account tree: a sparse Merkle tree with four children a node whose leaves are accounts.
 */
import type { Account, AccountIndex } from "./Account.ts"
import { LeafWitness } from "./PaymentWitness.ts"
import { type FourChildren, poseidon2Node, StateRoot, toHex32 } from "../../domain/Hash.ts"

interface Leaf {
  readonly hash: bigint
  readonly account: Account
}

interface Branch {
  readonly hash: bigint
  readonly children: FourChildren<Node>
}

/** `null` stands for an empty subtree of any height. */
type Node = Leaf | Branch | null

const emptyHashes: Array<bigint> = [0n]

/** Root of an empty subtree of `level` levels: 0 for a leaf, the node over four empty subtrees above. */
export const emptySubtree = (level: number): bigint => {
  for (let known = emptyHashes.length; known <= level; known++) {
    const child = emptyHashes[known - 1]!
    emptyHashes.push(poseidon2Node([child, child, child, child]))
  }
  return emptyHashes[level]!
}

const hashOf = (node: Node, level: number): bigint => node === null ? emptySubtree(level) : node.hash

const hashesOf = ([a, b, c, d]: FourChildren<Node>, level: number): FourChildren<bigint> => [
  hashOf(a, level),
  hashOf(b, level),
  hashOf(c, level),
  hashOf(d, level)
]

const branch = (children: FourChildren<Node>, level: number): Branch => ({
  children,
  hash: poseidon2Node(hashesOf(children, level - 1))
})

const leaf = (account: Account): Leaf => ({ hash: account.leaf, account })

const empty: FourChildren<Node> = [null, null, null, null]
const childrenOf = (node: Node): FourChildren<Node> => node === null ? empty : (node as Branch).children

/** A node that is not empty. Leaves are at level 0, and positions count from the left. */
export interface TreeNode {
  readonly level: number
  readonly position: number
  readonly hash: bigint
}

/**
 * A node's position on its level, from the index of a leaf below it. Indices have up to 32 bits, more than JavaScript's
 * shifts take.
 */
const positionOf = (index: number, level: number): number => Math.floor(index / 4 ** level)

/** Which of its parent's four children a node is. */
const placeOf = (index: number, level: number): number => positionOf(index, level) % 4

/**
 * An immutable account tree. An update shares all untouched subtrees with the tree it came from, so an earlier tree
 * stays usable at no cost and memory grows with the accounts, never with the updates.
 */
export class StateTree {
  /** Levels between root and leaves; there are 4^depth leaves. */
  readonly depth: number
  /** How many leaves are accounts. */
  readonly size: number
  readonly #top: Node

  private constructor(depth: number, size: number, top: Node) {
    this.depth = depth
    this.size = size
    this.#top = top
  }

  /**
   * The tree of the given accounts; every node is hashed once.
   *
   * @param hashAt hashes that are known already, by level and position; those nodes are not hashed
   */
  static of(
    depth: number,
    accounts: Iterable<readonly [AccountIndex, Account]>,
    hashAt: (level: number, position: number) => bigint | undefined = () => undefined
  ): StateTree {
    const sorted = [...accounts].sort(([a], [b]) => a - b)
    const build = (from: number, to: number, level: number, position: number): Node => {
      if (from === to) return null
      const hash = hashAt(level, position)
      if (level === 0) return hash === undefined ? leaf(sorted[from]![1]) : { hash, account: sorted[from]![1] }
      let next = from
      const child = (place: number): Node => {
        const first = next
        while (next < to && placeOf(sorted[next]![0], level - 1) === place) next++
        return build(first, next, level - 1, 4 * position + place)
      }
      const children = [child(0), child(1), child(2), child(3)] as const
      return hash === undefined ? branch(children, level) : { hash, children }
    }
    return new StateTree(depth, sorted.length, build(0, sorted.length, depth, 0))
  }

  /** The state commitment that headers carry. */
  get root(): StateRoot {
    return StateRoot.make(toHex32(hashOf(this.#top, this.depth)))
  }

  /** The root's four children. */
  get top(): FourChildren<bigint> {
    return hashesOf(childrenOf(this.#top), this.depth - 1)
  }

  /** Whether there is such a leaf. */
  has(index: AccountIndex): boolean {
    return index < 4 ** this.depth
  }

  /** The account at a leaf; `null` for an empty leaf. */
  account(index: AccountIndex): Account | null {
    return this.#descend(index, () => {})
  }

  /** The nodes from a leaf to the root, as far as they are not empty. */
  path(index: AccountIndex): ReadonlyArray<TreeNode> {
    const nodes: Array<TreeNode> = []
    let node = this.#top
    for (let level = this.depth; node !== null; level--) {
      nodes.unshift({ level, position: positionOf(index, level), hash: node.hash })
      if (level === 0) break
      node = childrenOf(node)[placeOf(index, level - 1)]!
    }
    return nodes
  }

  /** A leaf's account and the siblings on its path, leaf level first. */
  witness(index: AccountIndex): LeafWitness {
    const siblings: Array<LeafWitness["siblings"][number]> = []
    const account = this.#descend(index, (children, level) => {
      const hashes = hashesOf(children, level)
      const place = placeOf(index, level)
      siblings.unshift([hashes[place ^ 1]!, hashes[place ^ 2]!, hashes[place ^ 3]!])
    })
    return new LeafWitness({ account, siblings })
  }

  /** The tree with an account put at a leaf. */
  set(index: AccountIndex, account: Account): StateTree {
    this.#assertHas(index)
    let size = this.size
    const update = (node: Node, level: number): Node => {
      if (level === 0) {
        if (node === null) size++
        return leaf(account)
      }
      const place = placeOf(index, level - 1)
      const [a, b, c, d] = childrenOf(node).with(place, update(childrenOf(node)[place]!, level - 1))
      return branch([a!, b!, c!, d!], level)
    }
    const top = update(this.#top, this.depth)
    return new StateTree(this.depth, size, top)
  }

  /** Every account with its index, in ascending order. */
  *accounts(): Generator<readonly [AccountIndex, Account]> {
    const walk = function*(node: Node, level: number, position: number): Generator<readonly [AccountIndex, Account]> {
      if (node === null) return
      if (level === 0) return yield [position as AccountIndex, (node as Leaf).account] as const
      for (const [place, child] of childrenOf(node).entries()) yield* walk(child, level - 1, 4 * position + place)
    }
    yield* walk(this.#top, this.depth, 0)
  }

  /** Visits the children of every node on a leaf's path, with their level, from the root down. */
  #descend(index: AccountIndex, visit: (children: FourChildren<Node>, level: number) => void): Account | null {
    this.#assertHas(index)
    let node = this.#top
    for (let level = this.depth - 1; level >= 0; level--) {
      const children = childrenOf(node)
      visit(children, level)
      node = children[placeOf(index, level)]!
    }
    return node === null ? null : (node as Leaf).account
  }

  #assertHas(index: AccountIndex) {
    if (!this.has(index)) throw new RangeError(`account index ${index} is beyond a tree of depth ${this.depth}`)
  }
}
