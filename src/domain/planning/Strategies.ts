/**
 * The strategies for choosing the next work (OC-3).
 */
import type { Piece } from "../forest/Forest.ts"
import type { Address } from "../Hash.ts"
import type { Atom } from "./Atom.ts"
import type { Claim } from "./Peers.ts"
import { comeBefore, type Member } from "./Rendezvous.ts"
import type { Decision, PlanningSituation, Reason, Strategy, StrategyName } from "./Strategy.ts"

/** The horizon within which blocks come before merges, in rounds of all provers. */
const horizonRounds = 4

const inFlight = ({ expiresAt, prover, since }: Claim): Reason => ({ _tag: "InFlight", prover, since, expiresAt })

/** The reason not to take an atom, for a strategy that considers peers. */
const hindrance = <P extends Piece>({ claim, obstacle }: PlanningSituation<P>, atom: Atom<P>): Reason | undefined => {
  const found = obstacle(atom)
  if (found !== undefined) return found
  const claimed = claim(atom)
  return claimed === undefined ? undefined : inFlight(claimed)
}

const decision = <P extends Piece>(atom: Atom<P>, against: Reason | undefined, inFavour: Reason): Decision<P> =>
  against === undefined ? { atom, take: true, reason: inFavour } : { atom, take: false, reason: against }

/** Takes the oldest atoms and ignores other provers. For comparison. */
const greedy: Strategy = {
  name: "greedy",
  listens: false,
  choose: function*(situation) {
    for (const atom of situation.atoms(1)) yield decision(atom, situation.obstacle(atom), { _tag: "Oldest" })
  }
}

/** Takes the atoms that delay the next update most, unless a peer works on them. */
const criticalPath: Strategy = {
  name: "critical-path",
  listens: true,
  choose: function*(situation) {
    for (const atom of situation.atoms(horizonRounds * situation.rendezvous.capacity)) {
      yield decision(atom, hindrance(situation, atom), { _tag: "Critical" })
    }
  }
}

/** An atom that this node leaves to another prover for now. */
interface Left<P extends Piece> {
  readonly atom: Atom<P>
  /** The prover to which it is assigned. */
  readonly holder: Address
}

/**
 * Whether this node takes a busy holder's block at once, before later blocks of its own. Then blocks are proven in their order, as by one
 * queue. It is safe only if workers become free so seldom that each hears what the one before has taken.
 */
const takesInOrder = <P extends Piece>(situation: PlanningSituation<P>, { atom, holder }: Left<P>): boolean => {
  const { grace, idle, isBusy, me, rendezvous, usualTime = 0 } = situation
  return atom.kind === "block" && usualTime / rendezvous.capacity >= 2 * grace && isBusy?.(holder) === true &&
    comeBefore(me, atom, idle(), holder) === 0
}

/**
 * Takes the atoms that are assigned to this node by rendezvous, the most critical first. Others are left to their holders, unless these
 * fall two rounds behind, or {@link takesInOrder} holds.
 *
 * An idle node helps with atoms whose holders are busy, that idle holders do not start, or that a peer has claimed for too long. Helpers
 * start one after the other, so that the next one hears of the first. So every atom is taken eventually, however many provers die or lie.
 */
const rendezvous: Strategy = {
  name: "rendezvous",
  listens: true,
  choose: function*<P extends Piece>(situation: PlanningSituation<P>) {
    const { free, grace, idleSince, me, now } = situation
    const { capacity, members } = situation.rendezvous
    let left: ReadonlyArray<Left<P>> = []
    const overdue: Array<Decision<P>> = []
    let wanted = 0

    /** Takes over atoms if enough helpers may have started. Returns the atoms that are still left to their holders. */
    const help = function*(
      atoms: ReadonlyArray<Left<P>>,
      among: ReadonlyArray<Member>,
      helpers: (one: Left<P>) => number
    ): Generator<Decision<P>, ReadonlyArray<Left<P>>> {
      const rest: Array<Left<P>> = []
      for (const one of atoms) {
        const { atom, holder } = one
        const allowed = helpers(one)
        if (allowed > 0 && comeBefore(me, atom, among, holder) < allowed) {
          wanted++
          yield { atom, take: true, reason: { _tag: "Helps", holder } }
        } else rest.push(one)
      }
      return rest
    }

    for (const atom of situation.atoms(horizonRounds * capacity)) {
      const obstacle = situation.obstacle(atom)
      const claim = obstacle === undefined ? situation.claim(atom) : undefined
      const holder = situation.rendezvous.holder(atom)
      if (obstacle !== undefined) yield { atom, take: false, reason: obstacle }
      else if (claim !== undefined) {
        const isMyTurn = claim.turn !== undefined && comeBefore(me, atom, members, claim.prover) === claim.turn % (members.length - 1)
        if (isMyTurn) overdue.push({ atom, take: true, reason: { _tag: "Overdue", holder: claim.prover } })
        yield { atom, take: false, reason: inFlight(claim) }
      } else if (holder !== me && takesInOrder(situation, { atom, holder })) {
        wanted++
        yield { atom, take: true, reason: { _tag: "Helps", holder } }
      } else if (holder !== me) {
        left = [...left, { atom, holder }]
        yield { atom, take: false, reason: { _tag: "LeftTo", holder } }
      } else {
        if (atom.kind === "block" && left.length > 0 && left[0]!.atom.to <= atom.to - 2 * capacity) {
          const roundsLate = ({ atom: late }: Left<P>) => Math.floor((atom.to - late.to) / capacity) - 1 - (late.kind === "merge" ? horizonRounds : 0)
          left = yield* help(left, members, roundsLate)
        }
        wanted++
        yield { atom, take: true, reason: { _tag: "Assigned", provers: members.length } }
      }
    }
    if (idleSince === undefined || wanted >= free) return
    const idle = situation.idle()
    // An idle node does not wait for busy holders, once it has been idle for long enough.
    const leftSince = ({ atom, holder }: Left<P>) => situation.leftSince(atom) - (idle.some(({ prover }) => prover === holder) ? 0 : grace)
    yield* help(left, idle, (one) => Math.floor((now - Math.max(idleSince, leftSince(one))) / grace))
    yield* overdue
  }
}

export const strategies: Readonly<Record<StrategyName, Strategy>> = { greedy, rendezvous, "critical-path": criticalPath }
