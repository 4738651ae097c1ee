/**
 * Puts this node's assigned blocks (RW-13) or led runs (ST-12) before the work that a strategy chooses.
 */
import type { Forest, Piece } from "../forest/Forest.ts"
import { type Atom, atomKey, blockAtom } from "./Atom.ts"
import type { Decision, PlanningSituation, Strategy } from "./Strategy.ts"

export interface OwnBlocks {
  /** Whether any block is assigned to this node. */
  readonly exist: () => boolean
  readonly has: (atom: Atom, at: number) => boolean
  /** Whether work that the node begins at a time goes ahead regardless of its peers' hints. */
  readonly insistsOn: (atom: Atom, at: number) => boolean
  /** The last block that comes first. Later ones must not keep the node from completing the next update. */
  readonly firstTo: (tip: number) => number
}

/** The most own blocks to look at in one decision. */
const mostListed = 256

const openBlocks = <P extends Piece>(forest: Forest<P>, isOwn: (atom: Atom) => boolean): ReadonlyArray<Atom<P>> => {
  const open: Array<Atom<P>> = []
  let number = forest.reach < forest.head ? forest.reach + 1 : undefined
  for (; number !== undefined && open.length < mostListed; number = forest.uncovered(number)) {
    if (isOwn(blockAtom(number))) open.push(blockAtom(number))
  }
  return open
}

/** Takes the node's own work, the oldest first. The strategy shares out the rest. */
export function* ownFirst<P extends Piece>(
  strategy: Strategy,
  situation: PlanningSituation<P>,
  forest: Forest<P>,
  own: OwnBlocks
): Generator<Decision<P>> {
  const { claims, now } = situation
  const isOwn = (atom: Atom): boolean => own.has(atom, now) && (claims(atom).length === 0 || own.insistsOn(atom, now))
  const end = own.firstTo(forest.tip)
  const merges = [...situation.atoms(end - forest.tip)].filter((atom) => atom.kind === "merge" && isOwn(atom))
  const open = [...merges, ...openBlocks(forest, isOwn)].sort((a, b) => a.to - b.to)
  const listed = new Set(open.map(atomKey))
  const decided = (atom: Atom<P>): Decision<P> => {
    const obstacle = situation.obstacle(atom)
    return { atom, take: obstacle === undefined, reason: obstacle ?? { _tag: "Own" } }
  }
  const atoms = function*(horizon: number): Generator<Atom<P>> {
    for (const atom of situation.atoms(horizon)) if (!listed.has(atomKey(atom))) yield atom
  }
  for (const atom of open) if (atom.to <= end) yield decided(atom)
  yield* strategy.choose({ ...situation, atoms })
  for (const atom of open) if (atom.to > end) yield decided(atom)
}
