/**
 * Assigns atoms to provers by rendezvous hashing (OC-3). All nodes that know the same provers get the same result,
 * without communication.
 *
 * Every prover has a score for every atom, from a hash that is weighted by its capacity. Choosing only the highest
 * score would give some provers twice as many atoms as others. So atoms are assigned in rounds with as many atoms as
 * all provers run at once. Each atom in turn goes to the best score among the provers that still have capacity in the
 * round. So shares match capacities exactly, and neighbouring atoms go to different provers. The holder of an atom
 * depends only on its number and the provers, not on what is already done.
 */
import type { Address } from "../../Hash.ts"
import type { Atom } from "../Atom.ts"
import { rulerRank, seamOf } from "../Merges.ts"

/** A prover and its number of concurrent proofs. */
export interface Member {
  readonly prover: Address
  readonly capacity: number
}

/** The finalizer of MurmurHash3, in which every input bit affects every output bit. */
const mixed = (word: number): number => {
  let h = word
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b)
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35)
  return (h ^ (h >>> 16)) >>> 0
}

/** FNV-1a of an address. */
const hash = (prover: Address): number => {
  let h = 0x811c9dc5
  for (let i = 2; i < prover.length; i++) h = Math.imul(h ^ prover.charCodeAt(i), 0x01000193)
  return h >>> 0
}

/**
 * The position of an atom. Atoms of each level are assigned in separate rounds, so that no prover gets atoms that
 * depend on each other. A block has level 0. A merge's level tells how many blocks it covers.
 */
interface Place {
  readonly level: number
  /** Counted from 0 along the chain. */
  readonly index: number
}

/** Returns an atom's level in the merge tree, and its index along the chain within that level. */
const placeOf = (atom: Atom): Place => {
  if (atom.kind === "block") return { level: 0, index: atom.to - 1 }
  const seam = seamOf(atom)
  const rank = rulerRank(seam)
  return { level: rank + 1, index: Math.floor(seam / 2 ** (rank + 1)) }
}

/** A pseudorandom number between 0 and 1 for a prover and an atom. */
const draw = (proverHash: number, { index, level }: Place): number =>
  (mixed(mixed(mixed(proverHash ^ Math.imul(level, 0x9e3779b9)) ^ index) ^ Math.floor(index / 2 ** 32)) + 0.5) / 2 ** 32

/**
 * Weighted rendezvous hashing: with the scores -w / ln(u), the probability of the best score is proportional to the
 * weight w.
 */
const weigh = (proverHash: number, capacity: number, place: Place): number =>
  -capacity / Math.log(draw(proverHash, place))

export class Rendezvous {
  readonly members: ReadonlyArray<Member>
  /** The members' total capacity, which is the number of atoms in a round. */
  readonly capacity: number
  readonly #hashes: ReadonlyMap<Address, number>
  /** Holders by level and round, as indices of members. */
  readonly #rounds: Array<Map<number, Uint16Array>> = []

  /**
   * Creates the assignment for a set of provers.
   *
   * @param members the provers, in any order, at least one
   */
  constructor(members: ReadonlyArray<Member>) {
    this.members = [...members].sort((a, b) => (a.prover < b.prover ? -1 : 1))
    this.capacity = members.reduce((sum, { capacity }) => sum + capacity, 0)
    this.#hashes = new Map(members.map(({ prover }) => [prover, hash(prover)]))
  }

  /** The prover to which an atom is assigned. */
  holder(atom: Atom): Address {
    const { index, level } = placeOf(atom)
    const round = Math.floor(index / this.capacity)
    const rounds = this.#rounds[level] ??= new Map()
    let holders = rounds.get(round)
    if (holders === undefined) {
      holders = this.#match(level, round)
      // A planner asks for the next rounds repeatedly, but never for old ones.
      if (rounds.size >= roundsKept) rounds.delete(rounds.keys().next().value!)
      rounds.set(round, holders)
    }
    return this.members[holders[index - round * this.capacity]!]!.prover
  }

  /** The one of some candidates that gets an atom: its holder, or else the one with the highest score. */
  choose<C>(atom: Atom, candidates: ReadonlyArray<C>, memberOf: (candidate: C) => Member): C {
    if (candidates.length === 1) return candidates[0]!
    const holder = this.holder(atom)
    const holding = candidates.find((candidate) => memberOf(candidate).prover === holder)
    if (holding !== undefined) return holding
    const place = placeOf(atom)
    const scores = candidates.map(memberOf).map(({ capacity, prover }) =>
      weigh(this.#hashes.get(prover)!, capacity, place)
    )
    return candidates[scores.indexOf(Math.max(...scores))]!
  }

  /** Assigns each atom of a round to the best-scoring member with capacity left. Returns the members' indices. */
  #match(level: number, round: number): Uint16Array {
    const left = this.members.map(({ capacity }) => capacity)
    const hashes = this.members.map(({ prover }) => this.#hashes.get(prover)!)
    const holders = new Uint16Array(this.capacity)
    for (let position = 0; position < this.capacity; position++) {
      const place = { level, index: round * this.capacity + position }
      let best = -1
      let bestScore = Number.NEGATIVE_INFINITY
      for (let i = 0; i < left.length; i++) {
        if (left[i]! === 0) continue
        const score = weigh(hashes[i]!, this.members[i]!.capacity, place)
        if (score > bestScore) [best, bestScore] = [i, score]
      }
      holders[position] = best
      left[best]!--
    }
    return holders
  }
}

const roundsKept = 1_024

/**
 * How many of some provers have priority over one of them for an atom that its holder does not take. The holder itself
 * does not count.
 */
export const helperRank = (prover: Address, atom: Atom, among: ReadonlyArray<Member>, holder: Address): number => {
  const place = placeOf(atom)
  const score = (member: Member) => weigh(hash(member.prover), member.capacity, place)
  const own = among.find((member) => member.prover === prover)
  if (own === undefined) return among.length
  const ownScore = score(own)
  return among.reduce((before, member) => {
    if (member.prover === holder) return before
    const other = score(member)
    return other > ownScore || (other === ownScore && member.prover < prover) ? before + 1 : before
  }, 0)
}

/** A prover's work on an atom. */
export interface Work {
  readonly prover: Address
  /** In milliseconds since 1970. */
  readonly since: number
}

/**
 * Whether the first of two provers that work on the same atom continues. The one that started clearly earlier
 * continues; within the grace period, a hash decides. Both provers get the same result, and of any number of provers
 * exactly one continues.
 */
export const winsTieBreak = (atom: Atom, first: Work, second: Work, grace: number): boolean => {
  const rank = ({ prover, since }: Work) => since - grace * draw(hash(prover), placeOf(atom))
  const a = rank(first)
  const b = rank(second)
  return a === b ? first.prover < second.prover : a < b
}
