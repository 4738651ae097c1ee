/**
 * Keeps the other provers' claims about their work, and decides how long to believe them (OC-3).
 *
 * A hint is advice and never a lock. A node judges peers by what it sees itself: what they say about each other, or about how long a proof
 * takes, counts for nothing.
 *
 * - The first peer that claims an atom keeps others off, until the proof takes much longer than the atom's prover gas and the peer's pace
 *   suggest. Then the claim is overdue, and provers that have time begin the same atom, one after the other: whenever the time has doubled.
 * - Each peer has credit, in milliseconds. A newcomer has as much as a few usual proofs take. A claim that came to nothing costs the time for
 *   which it kept others off, and a proof earns a part of the time that it should take.
 * - Claims of a peer without credit are ignored, until it earns some or a long time has passed.
 *
 * So a liar has to prove blocks before it can delay others again and again. While other provers have time, a block waits little longer than
 * two or three proofs of it take. Callers take hints of registered provers alone, so that a new name to lie under costs a bond.
 */
import type { Address } from "../Hash.ts"
import { type AtomKey, atomKey, type Range } from "./Atom.ts"
import type { Hint, HintRules } from "./Hint.ts"
import { Pace } from "./Pace.ts"
import type { Member } from "./Rendezvous.ts"

/** An atom that a peer works on. */
export interface Claim {
  readonly prover: Address
  /** When the peer first announced it. */
  readonly since: number
  /** When it expires, unless the peer repeats it. */
  readonly expiresAt: number
  /** The rank of the prover that should help: undefined while the peer is in time, then 0, and 1 more each time that the claim's age has doubled. */
  readonly turn: number | undefined
}

/** A peer's announcement of one atom. */
interface Announced {
  readonly range: Range
  readonly since: number
  /**
   * Set if the work began before `since`, while the peer was not heard or not believed. Its end then says nothing of the
   * peer's pace. Otherwise the peer would seem fast, all its next claims would seem late, and it would be suspended again.
   */
  readonly midway: "unheard" | "unbelieved" | undefined
  /** When its hints stopped naming the atom. It was either finished, so that the proof arrives soon, or given up. */
  withdrawnAt: number | undefined
}

interface Peer {
  readonly prover: Address
  readonly pace: Pace
  capacity: number
  issuedAt: number
  expiresAt: number
  /** Since when it says that it could do more than it does; undefined while it is busy. */
  idleSince: number | undefined
  /** Whether it let an atom of its own wait although it said that it had time, and has delivered nothing since. */
  letsWait: boolean
  readonly claims: Map<AtomKey, Announced>
  /** The atoms of its last hint, believed or not. */
  named: ReadonlySet<AtomKey> | undefined
  /** Whether it has delivered a proof since its last suspension. */
  delivered: boolean
  /** About the longest time by which its recent proofs arrived after its hints had stopped naming them. */
  transit: number
  /** The credit that it gained and lost since its first claim. */
  credit: number
  /** Until when its claims are ignored; undefined if they count. */
  suspendedUntil: number | undefined
  /** How often it was suspended since it last had credit of its own. */
  suspensions: number
}

/** The peers that claim an atom. */
interface Claimed {
  readonly peers: Set<Peer>
  /** Since when there has always been one. */
  since: number
  /** The first of them, which keeps others off; undefined when it has given up. */
  holder: Peer | undefined
}

/** The planner's data about atoms. */
export interface Atoms {
  /** Whether the atom still needs a proof. */
  readonly isOpen: (range: Range) => boolean
  readonly proverGas: (range: Range) => bigint
  /** When this node began the oldest of the proofs that it is making; undefined if it makes none. */
  readonly begunAt: () => number | undefined
}

/** A newcomer's credit is what so many usual proofs take. */
const newcomerProofs = 4
/** A proof earns so much of the time that it should take. */
const earned = 0.5
/** The most credit of a peer, in milliseconds. */
const mostCredit = 300_000
/** A claim that stands costs who has delivered no more than this part of a newcomer's credit: a proof may take long without the peer's fault. */
const mostOpen = 0.5
/** The longest time to believe a claim, as a multiple of the proof's expected duration. It also holds while all provers are busy. */
const longest = 50
/** A claim is overdue after so many times what the proof should take its prover, and at the latest what it should take this node. */
const [overdueForPeer, overdueForMe] = [1.5, 3]
/** The longest suspension is the first one times 2 to the power of this. */
const mostDoublings = 6
/** A finished proof may take so many times its peer's transit time. A quicker proof leaves this part of that time. */
const [transitMargin, transitKept] = [1.5, 0.75]

const noClaims: ReadonlyArray<Claim> = []

export class Peers {
  readonly #rules: HintRules
  readonly #atoms: Atoms
  #me: Member
  readonly #pace = new Pace()
  /** Whether this node delivered a proof. */
  #delivered = false
  /** How long a proof takes, as far as this node can tell before it has made one: at least as long as it has worked on its first. */
  #guess: number
  readonly #peers = new Map<Address, Peer>()
  readonly #claimed = new Map<AtomKey, Claimed>()
  /** When time alone next changes who takes part. */
  #nextChange = Number.POSITIVE_INFINITY
  #members: ReadonlyArray<Member> = []
  /** Whether the members may be others than they were. */
  #changed = true

  /**
   * @param given provers that are taken to be there until a hint's lifetime is over, before any of them was heard
   */
  constructor(me: Member, given: ReadonlyArray<Member>, rules: HintRules, atoms: Atoms, now: number) {
    this.#me = me
    this.#rules = rules
    this.#guess = rules.firstGuess
    this.#atoms = atoms
    for (const { capacity, prover } of given) {
      if (prover !== me.prover) this.#update(this.#peer(prover), { capacity, issuedAt: Number.NEGATIVE_INFINITY, expiresAt: now + rules.lifetime })
    }
  }

  /** This node runs so many proofs at once. */
  resize(capacity: number): void {
    this.#me = { ...this.#me, capacity }
    this.#changed = true
  }

  /** How long an atom should take this node, in milliseconds. */
  expected(range: Range): number {
    return this.#timeFor(this.#atoms.proverGas(range))
  }

  /** Takes up a hint of a registered prover. One that is older than the last, or over, changes nothing. */
  hear(hint: Hint, now: number): void {
    this.advance(now)
    const { lifetime } = this.#rules
    const expiresAt = Math.min(hint.expiresAt, hint.issuedAt + lifetime, now + lifetime)
    const peer = this.#peer(hint.prover)
    if (hint.prover === this.#me.prover || expiresAt <= now || hint.issuedAt <= peer.issuedAt) return
    this.#update(peer, { ...hint, expiresAt })
    const before = peer.named
    peer.named = new Set(hint.atoms.map(atomKey))
    if (peer.suspendedUntil !== undefined) return
    const named = new Map(hint.atoms.slice(0, this.#believedCapacity(peer)).map((range) => [atomKey(range), range]))
    for (const [key, claim] of peer.claims) {
      if (named.has(key)) claim.withdrawnAt = undefined
      else claim.withdrawnAt ??= now
    }
    for (const [key, range] of named) {
      if (peer.claims.has(key) || !this.#atoms.isOpen(range)) continue
      const since = Math.min(hint.issuedAt, now)
      const isUnheard = before === undefined && hint.atoms.length > 1
      const midway = isUnheard ? "unheard" : before?.has(key) ? "unbelieved" : undefined
      peer.claims.set(key, { range, since, midway, withdrawnAt: undefined })
      const claimed = this.#claimed.get(key)
      if (claimed === undefined) this.#claimed.set(key, { peers: new Set([peer]), since, holder: peer })
      else {
        claimed.peers.add(peer)
        claimed.since = Math.min(claimed.since, since)
      }
    }
    peer.idleSince = hint.atoms.length < peer.capacity ? peer.idleSince ?? now : undefined
    this.#foresee(peer, now)
  }

  /**
   * A prover's proof was kept: its word is good.
   *
   * @param began when this node began it, if the proof is its own
   */
  delivered(prover: Address, range: Range, now: number, began?: number): void {
    const key = atomKey(range)
    const peer = this.#peers.get(prover)
    const claim = peer?.claims.get(key)
    // A newcomer that names many atoms has not shown that it worked on this one before it was believed.
    const isMidway = claim?.midway === "unheard" || (claim?.midway === "unbelieved" && peer!.delivered)
    const since = began ?? (isMidway ? undefined : claim?.since)
    if (since !== undefined) (peer?.pace ?? this.#pace).add(now - since, this.#atoms.proverGas(range))
    this.#changed = true
    if (prover === this.#me.prover) this.#delivered = true
    else if (peer !== undefined) {
      peer.transit = Math.max(now - (peer.claims.get(key)?.withdrawnAt ?? now), transitKept * peer.transit)
      this.#release(peer, key)
      peer.delivered = true
      peer.letsWait = false
      peer.credit = Math.min(peer.credit + earned * this.expected(range), mostCredit)
      if (this.#creditOf(peer, now) > 0) {
        peer.suspendedUntil = undefined
        peer.suspensions = 0
      }
    }
    for (const other of this.#claimed.get(key)?.peers ?? []) this.#lose(other, key, now)
  }

  /** An atom has waited since some moment for its holder. Who says that it has time, and does not begin, is not waited for any more. */
  leftTo(holder: Address, since: number, now: number): void {
    const peer = this.#peers.get(holder)
    if (peer?.idleSince !== undefined && now - Math.max(since, peer.idleSince) > 2 * this.#rules.grace) peer.letsWait = true
  }

  /** Lets time pass: what is over is forgotten, and claims that came to nothing are held against their provers. */
  advance(now: number): void {
    if (now < this.#nextChange) return
    if (!this.#delivered) this.#guess = Math.max(this.#guess, now - (this.#atoms.begunAt() ?? now))
    this.#nextChange = Number.POSITIVE_INFINITY
    this.#changed = true
    for (const peer of this.#peers.values()) {
      for (const [key, claim] of peer.claims) {
        // L1 or the ledger may have made the atom useless: that is not the peer's fault.
        if (!this.#atoms.isOpen(claim.range)) this.#release(peer, key)
        else if (this.#endOf(peer, claim, this.#rules.lifetime) <= now) this.#lose(peer, key, now)
      }
      if (peer.suspendedUntil !== undefined && peer.suspendedUntil <= now) {
        peer.suspendedUntil = undefined
        peer.credit = 0
      }
      if (peer.suspendedUntil === undefined && this.#creditOf(peer, now) <= 0) this.#suspend(peer, now)
      this.#foresee(peer, now)
    }
  }

  /** The peers that work on an atom, as far as they are believed, in the order in which they began. */
  claims(range: Range, now: number): ReadonlyArray<Claim> {
    const key = atomKey(range)
    const claimed = this.#claimed.get(key)
    if (claimed === undefined) return noClaims
    const claims: Array<Claim> = []
    for (const peer of claimed.peers) {
      const claim = peer.claims.get(key)!
      const expiresAt = this.#endOf(peer, claim, this.#waitFor(peer))
      if (expiresAt <= now || now - claim.since > longest * this.#timeFor(this.#atoms.proverGas(range), peer)) continue
      const late = (now - claimed.since) / this.#due(range, peer)
      claims.push({ prover: peer.prover, since: claim.since, expiresAt, turn: late < 1 ? undefined : Math.floor(Math.log2(late)) })
    }
    return claims.length < 2 ? claims : claims.sort((a, b) => a.since - b.since)
  }

  /** The peers' claims. */
  get work(): ReadonlyArray<Range & { readonly prover: Address }> {
    return Array.from(this.#peers.values()).flatMap(({ claims, prover }) =>
      Array.from(claims.values()).flatMap(({ range: { from, to }, withdrawnAt }) => withdrawnAt === undefined ? [{ prover, from, to }] : [])
    )
  }

  /** Whether a peer could do more than it does, as far as it is believed. */
  isIdle(prover: Address): boolean {
    const peer = this.#peers.get(prover)
    return peer?.idleSince !== undefined && !peer.letsWait
  }

  /** How long this node's proofs usually take; undefined before its first one. */
  get usualTime(): number | undefined {
    return this.#pace.expect(0n)
  }

  /** Whether all workers of a peer are busy, and none of them is expected to finish about now. */
  isBusy(prover: Address, now: number): boolean {
    const peer = this.#peers.get(prover)
    if (peer === undefined || peer.idleSince !== undefined || peer.claims.size === 0) return false
    return Array.from(peer.claims.values()).every(({ range, since, withdrawnAt }) =>
      withdrawnAt !== undefined || Math.abs(since + this.#timeFor(this.#atoms.proverGas(range), peer) - now) > this.#rules.grace
    )
  }

  /**
   * The provers that take part, including this node. A prover without a delivered proof counts as one that runs one job at a time. The
   * same holds for this node, because its peers count it so. The array stays the same one until a member changes.
   */
  members(now: number): ReadonlyArray<Member> {
    if (!this.#changed) return this.#members
    this.#changed = false
    const members = [{ prover: this.#me.prover, capacity: this.#delivered ? this.#me.capacity : 1 }]
    for (const peer of this.#peers.values()) {
      if (peer.expiresAt > now && peer.suspendedUntil === undefined && peer.capacity > 0)
        members.push({ prover: peer.prover, capacity: this.#believedCapacity(peer) })
    }
    const isSame = members.length === this.#members.length &&
      members.every(({ capacity, prover }, i) => prover === this.#members[i]!.prover && capacity === this.#members[i]!.capacity)
    if (!isSame) this.#members = members
    return this.#members
  }

  #peer(prover: Address): Peer {
    const known = this.#peers.get(prover)
    if (known !== undefined) return known
    const peer: Peer = {
      prover,
      pace: new Pace(),
      capacity: 0,
      issuedAt: Number.NEGATIVE_INFINITY,
      expiresAt: Number.NEGATIVE_INFINITY,
      idleSince: undefined,
      letsWait: false,
      claims: new Map(),
      named: undefined,
      delivered: false,
      transit: 0,
      credit: 0,
      suspendedUntil: undefined,
      suspensions: 0
    }
    this.#peers.set(prover, peer)
    return peer
  }

  #update(peer: Peer, { capacity, expiresAt, issuedAt }: Pick<Peer, "capacity" | "expiresAt" | "issuedAt">): void {
    const believed = Math.min(Math.max(Math.floor(capacity), 0), this.#rules.mostCapacity)
    if (peer.expiresAt === Number.NEGATIVE_INFINITY || peer.capacity !== believed) this.#changed = true
    peer.capacity = believed
    peer.issuedAt = issuedAt
    peer.expiresAt = expiresAt
    this.#nextChange = Math.min(this.#nextChange, expiresAt)
  }

  /** How many proofs a peer is believed to run at once: one until it has delivered any. */
  #believedCapacity({ capacity, delivered }: Peer): number {
    return delivered ? capacity : Math.min(capacity, 1)
  }

  /**
   * How long to wait for a proof that a peer's hints no longer name. On a slow line, a hint overtakes a large proof by
   * many seconds. After a fixed grace period, every free prover would begin a block that is already proven.
   */
  #waitFor({ transit }: Peer): number {
    const { grace, lifetime } = this.#rules
    return Math.max(grace, Math.min(transitMargin * transit, lifetime))
  }

  /** When a claim is over; after its peer withdrew it, so much later. */
  #endOf({ expiresAt }: Peer, { withdrawnAt }: Announced, later: number): number {
    return withdrawnAt === undefined ? expiresAt : Math.min(expiresAt, withdrawnAt + later)
  }

  /** How long a proof of so much prover gas should take a peer, or this node. A peer that has proven nothing is expected to be as fast as this node. */
  #timeFor(proverGas: bigint, peer?: Peer): number {
    return peer?.pace.expect(proverGas) ?? this.#pace.expect(proverGas) ?? this.#guess
  }

  get #newcomer(): number {
    return newcomerProofs * Math.max(this.#timeFor(0n), this.#rules.firstGuess)
  }

  /** A peer's remaining credit, after all its present claims. */
  #creditOf(peer: Peer, now: number): number {
    let left = this.#newcomer + peer.credit
    for (const [key, { range, since, withdrawnAt }] of peer.claims) {
      if (this.#claimed.get(key)!.holder !== peer) continue
      const late = (withdrawnAt ?? now) - since - this.#timeFor(this.#atoms.proverGas(range), peer)
      left -= Math.min(Math.max(late, 0), peer.delivered ? mostOpen * this.#newcomer : Number.POSITIVE_INFINITY)
    }
    return left
  }

  /** Sees to it that {@link advance} looks again when the next claim ends, the credit is used up, or a suspension is over. */
  #foresee(peer: Peer, now: number): void {
    const { claims, expiresAt, suspendedUntil } = peer
    const changes = [expiresAt, suspendedUntil ?? expiresAt, ...Array.from(claims.values(), (claim) => this.#endOf(peer, claim, this.#rules.lifetime))]
    if (claims.size > 0) changes.push(now + this.#creditOf(peer, now) / claims.size)
    for (const change of changes) if (change > now) this.#nextChange = Math.min(this.#nextChange, change)
  }

  /** For how long a peer's proof is waited for before others begin the same: for a block that takes longer than usual, as far as the peer's credit goes. */
  #due(range: Range, peer: Peer): number {
    const dueFor = (proverGas: bigint) =>
      Math.max(Math.min(overdueForPeer * this.#timeFor(proverGas, peer), overdueForMe * this.#timeFor(proverGas)), this.#rules.firstGuess)
    return Math.max(dueFor(0n), Math.min(dueFor(this.#atoms.proverGas(range)), this.#newcomer + peer.credit))
  }

  #release(peer: Peer, key: AtomKey): void {
    peer.claims.delete(key)
    const claimed = this.#claimed.get(key)
    claimed?.peers.delete(peer)
    if (claimed?.holder === peer) claimed.holder = undefined
    if (claimed?.peers.size === 0) this.#claimed.delete(key)
  }

  /** A claim came to nothing. */
  #lose(peer: Peer, key: AtomKey, now: number): void {
    const { since, withdrawnAt } = peer.claims.get(key)!
    if (this.#claimed.get(key)!.holder === peer) {
      // Only the grace period is free. A peer could otherwise hold up others by feigning a slow line.
      const until = Math.min((withdrawnAt ?? now) + this.#waitFor(peer) - this.#rules.grace, now)
      peer.credit -= Math.max(until - since, 0)
      this.#nextChange = Math.min(this.#nextChange, now)
    }
    this.#release(peer, key)
  }

  /** Ignores a peer's claims until it has earned more than it owes, or until enough time has passed to treat it as a newcomer. */
  #suspend(peer: Peer, now: number): void {
    for (const key of peer.claims.keys()) this.#lose(peer, key, now)
    peer.delivered = false
    peer.credit = Math.min(peer.credit, -this.#newcomer)
    peer.suspendedUntil = now + this.#rules.suspension * 2 ** Math.min(peer.suspensions++, mostDoublings)
    this.#changed = true
    this.#foresee(peer, now)
  }
}
