/**
 * Puts this node's assigned blocks (RW-13) or led runs (ST-12) before the work that a strategy chooses.
 */
import { Iterable } from "effect"
import type { Piece } from "../../forest/Forest.ts"
import { type Atom, atomKey } from "../Atom.ts"
import type { OpenAtoms } from "../OpenAtoms.ts"
import type { Decision, PlanningSituation, Strategy } from "../Strategy.ts"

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

/** Takes the node's own work, the oldest first. The strategy shares out the rest. */
export function* ownFirst<P extends Piece>(
  strategy: Strategy,
  situation: PlanningSituation<P>,
  work: OpenAtoms<P>,
  own: OwnBlocks
): Generator<Decision<P>> {
  const { claims, now } = situation
  const isOwn = (atom: Atom): boolean => own.has(atom, now) && (claims(atom).length === 0 || own.insistsOn(atom, now))
  const merges = Iterable.filter(situation.atoms(), (atom) => atom.kind === "merge" && isOwn(atom))
  const open = [...merges, ...Iterable.take(Iterable.filter(work.blocks(), isOwn), mostListed)].sort((a, b) =>
    a.to - b.to
  )
  const listed = new Set(open.map(atomKey))
  const decided = (atom: Atom<P>): Decision<P> => {
    const obstacle = situation.obstacle(atom)
    return { atom, take: obstacle === undefined, reason: obstacle ?? { _tag: "Own" } }
  }
  function* ownUpTo(number: number): Generator<Decision<P>> {
    while (open.length > 0 && open[0]!.to <= number) yield decided(open.shift()!)
  }
  const atoms = () => Iterable.filter(situation.atoms(), (atom) => !listed.has(atomKey(atom)))
  yield* ownUpTo(own.firstTo(work.forest.tip))
  for (const decision of strategy.choose({ ...situation, atoms })) {
    if (decision.take) yield* ownUpTo(decision.atom.to)
    yield decision
  }
  yield* ownUpTo(Infinity)
}
