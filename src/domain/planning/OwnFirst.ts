/**
 * Puts the blocks that L1 assigns to this node before the work that a strategy chooses (RW-13).
 */
import type { Forest, Piece } from "../forest/Forest.ts"
import { type Atom, blockAtom } from "./Atom.ts"
import type { Decision, PlanningSituation, Strategy } from "./Strategy.ts"

export interface OwnBlocks {
  /** Whether any block is assigned to this node. */
  readonly exist: () => boolean
  readonly has: (number: number) => boolean
  /** How many blocks beyond the tip come first. Later ones must not keep the node from completing the next update. */
  readonly horizon: number
}

/** The most own blocks to look at in one decision. */
const mostListed = 256

const openBlocks = <P extends Piece>(forest: Forest<P>, own: OwnBlocks): ReadonlyArray<number> => {
  const open: Array<number> = []
  let number = forest.reach < forest.head ? forest.reach + 1 : undefined
  for (; number !== undefined && open.length < mostListed; number = forest.uncovered(number)) {
    if (own.has(number)) open.push(number)
  }
  return open
}

/** Takes the node's own blocks, regardless of its peers' hints. The strategy shares out the rest. */
export function* ownFirst<P extends Piece>(
  strategy: Strategy,
  situation: PlanningSituation<P>,
  forest: Forest<P>,
  own: OwnBlocks
): Generator<Decision<P>> {
  const open = new Set(openBlocks(forest, own))
  const decided = (number: number): Decision<P> => {
    const atom = blockAtom(number)
    const obstacle = situation.obstacle(atom)
    return { atom, take: obstacle === undefined, reason: obstacle ?? { _tag: "Own" } }
  }
  const atoms = function*(horizon: number): Generator<Atom<P>> {
    for (const atom of situation.atoms(horizon)) if (atom.kind === "merge" || !open.has(atom.to)) yield atom
  }
  const end = forest.tip + own.horizon
  for (const number of open) if (number <= end) yield decided(number)
  yield* strategy.choose({ ...situation, atoms })
  for (const number of open) if (number > end) yield decided(number)
}
