/**
 * Keeps the other provers' claims about their work, and decides how long to believe them (OC-3).
 *
 * A hint is advice and never a lock. A node judges peers by what it sees itself: what they say about each other, or about how long a proof
 * takes, counts for nothing.
 *
 * - A claim should end after the time that its prover usually needs (`Paces.ts`). When it takes much longer, it is overdue, and provers that
 *   have time begin the same atom, one after the other: whenever the time has doubled.
 * - Each peer has credit, counted in its own usual proofs, so that a slow prover is judged like a fast one. A newcomer has a few. A claim that
 *   came to nothing costs the time for which it kept others off, and a proof earns a part of its time. To be overtaken in time costs nothing.
 * - Claims of a peer without credit are ignored, until it earns some or a long time has passed.
 *
 * So a liar has to prove blocks before it can delay others again and again. While other provers have time, a block waits little longer than
 * two or three proofs of it take. Callers take hints of registered provers alone, so that a new name to lie under costs a bond.
 */
import type { Address } from "../Hash.ts"
import { type AtomKey, atomKey, type Range } from "./Atom.ts"
import { nearEqual, type Workers } from "./Forecast.ts"
import { defaultHintRules, type Hint, type HintRules } from "./Hint.ts"
import { Paces, type Task } from "./Paces.ts"
import type { Member } from "./Rendezvous.ts"

/** An atom that a peer works on. */
export interface Claim {
  readonly prover: Address
  /** When the peer first announced it. */
  readonly since: number
  /** When it expires, unless the peer repeats it. */
  readonly expiresAt: number
  /** When its proof should come. That may have passed, if it is too early to tell a hard block from a stalled prover. */
  readonly endsAt: number
  readonly overdueAt: number
  /** The rank of the prover that should help: undefined while the peer is in time, then 0, and 1 more each time that the claim's age has doubled. */
  readonly turn: number | undefined
}

/** A peer's announcement of one atom. */
interface Announced {
  readonly range: Range
  readonly since: number
  /** It is before `since` if the peer was not believed at first. */
  readonly beganAt: number
  /** When its hints stopped naming the atom. It was either finished, so that the proof arrives soon, or given up. */
  withdrawnAt: number | undefined
}

/** An atom that a peer's hints have named lately, believed or not. */
interface Named {
  /** Undefined if the work may have begun while the peer was not heard. Its end would then make the peer seem fast. */
  readonly since: number | undefined
  /** The time of the last hint that named it. */
  readonly lastAt: number
}

interface Peer {
  readonly prover: Address
  capacity: number
  issuedAt: number
  expiresAt: number
  /** Since when it says that it could do more than it does; undefined while it is busy. */
  idleSince: number | undefined
  /** Whether it let an atom of its own wait although it said that it had time, and has delivered nothing since. */
  letsWait: boolean
  /** That atom. Its proof is timed from when it was due, or a late hint would make the peer seem fast. */
  owed: { readonly key: AtomKey; readonly since: number } | undefined
  readonly claims: Map<AtomKey, Announced>
  readonly named: Map<AtomKey, Named>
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
  /** Whether a further prover has begun it after it seemed stalled. That shows whether it is just a hard block. */
  isProbed?: true
}

/** The planner's data about atoms. */
export interface Atoms {
  /** Whether the atom still needs a proof. */
  readonly isOpen: (range: Range) => boolean
  readonly taskOf: (range: Range) => Task
  /** When this node began the oldest of the proofs that it is making; undefined if it makes none. */
  readonly begunAt: () => number | undefined
}

/** A newcomer's credit, in its usual proofs. */
const newcomer = 4
/** A proof earns so much of its size. */
const earned = 0.5
/** The most credit that a peer can earn. */
const mostCredit = 20
/** A claim that stands costs who has delivered no more than this part of a newcomer's credit: a proof may take long without the peer's fault. */
const mostOpen = 0.5
/** The longest time to believe a claim, as a multiple of the proof's expected duration. It also holds while all provers are busy. */
const longest = 50
/** A claim is overdue after so many times what the proof should take its prover. */
const overdue = 1.5
/** A claim that no one helps with seems stalled after so many times its time until it is overdue. */
const stalled = 8
/** The longest suspension is the first one times 2 to the power of this. */
const mostDoublings = 6
/** A finished proof may take so many times its peer's transit time. A quicker proof leaves this part of that time. */
const [transitMargin, transitKept] = [1.5, 0.75]

const noClaims: ReadonlyArray<Claim> = []

export class Peers {
  readonly #rules: HintRules
  readonly #atoms: Atoms
  #me: Member
  readonly #paces = new Paces()
  /** Whether this node delivered a proof. */
  #delivered = false
  /** How long a proof takes, as far as this node can tell before it has timed any: at least as long as it has worked on its first. */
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

  /** A prover's time for a usual block, in milliseconds. One of which nothing is known counts as a typical one. */
  paceOf(prover: Address): number {
    return this.#paces.of(prover).likely ?? this.#paces.typical ?? this.#guess
  }

  /** An atom's time, in usual blocks. */
  sizeOf(range: Range): number {
    return this.#paces.sizeOf(this.#atoms.taskOf(range))
  }

  /** How long an atom should take a prover, in milliseconds. */
  expected(range: Range, prover: Address = this.#me.prover): number {
    return this.paceOf(prover) * this.sizeOf(range)
  }

  /** Takes up a hint of a registered prover. One that is older than the last, or over, changes nothing. */
  hear(hint: Hint, now: number): void {
    this.advance(now)
    const { lifetime } = this.#rules
    const expiresAt = Math.min(hint.expiresAt, hint.issuedAt + lifetime, now + lifetime)
    const peer = this.#peer(hint.prover)
    if (hint.prover === this.#me.prover || expiresAt <= now || hint.issuedAt <= peer.issuedAt) return
    this.#noteNamed(peer, hint, now)
    this.#update(peer, { ...hint, expiresAt })
    if (peer.suspendedUntil !== undefined) return
    const named = new Map(hint.atoms.slice(0, this.#believedCapacity(peer)).map((range) => [atomKey(range), range]))
    for (const [key, claim] of peer.claims) {
      if (named.has(key)) claim.withdrawnAt = undefined
      else claim.withdrawnAt ??= now
    }
    for (const [key, range] of named) {
      if (peer.claims.has(key) || !this.#atoms.isOpen(range)) continue
      const since = Math.min(hint.issuedAt, now)
      peer.claims.set(key, { range, since, beganAt: peer.named.get(key)!.since ?? since, withdrawnAt: undefined })
      const claimed = this.#claimed.get(key)
      if (claimed === undefined) this.#claimed.set(key, { peers: new Set([peer]), since, holder: peer })
      else {
        claimed.peers.add(peer)
        claimed.since = Math.min(claimed.since, since)
        if (claimed.holder && now - claimed.since >= stalled * this.#due(range, claimed.holder)) claimed.isProbed = true
      }
    }
    // To name finished work must not pass for being busy.
    const isIdle = hint.atoms.filter(this.#atoms.isOpen).length < peer.capacity
    peer.idleSince = isIdle ? peer.idleSince ?? now : undefined
    this.#foresee(peer, now)
  }

  /**
   * A prover's proof was kept: its word is good.
   *
   * @param began when this node began the same atom, unless it only helped
   */
  delivered(prover: Address, range: Range, now: number, began?: number): void {
    const key = atomKey(range)
    const task = this.#atoms.taskOf(range)
    const peer = this.#peers.get(prover)
    const known = peer?.owed?.key === key ? peer.owed : peer?.named.get(key)
    const since = prover === this.#me.prover ? began : known?.since
    const transit = now - (peer?.claims.get(key)?.withdrawnAt ?? now)
    // A proof without a hint may have begun at any time.
    const isLater = (other: number): boolean => since !== undefined && since > other + this.#rules.grace
    for (const other of this.#claimed.get(key)?.peers ?? []) {
      if (other !== peer) this.#beaten(other, key, now, isLater)
    }
    if (began !== undefined && isLater(began) && now - began > this.expected(range)) {
      this.#paces.overtaken(this.#me.prover, task, now - began, now)
    }
    // Until its first proof, a slow peer looks like a liar. What it has paid for that is returned.
    if (peer !== undefined && since !== undefined && !this.#paces.has(prover)) peer.credit = Math.max(peer.credit, 0)
    if (peer?.claims.has(key)) this.#paces.travelled(prover, transit, now)
    if (since !== undefined) {
      const duration = peer ? this.#paces.withoutTransit(now - since, this.expected(range)) : now - since
      this.#paces.proved(prover, task, duration, now)
    }
    this.#changed = true
    if (prover === this.#me.prover) this.#delivered = true
    if (peer === undefined) return
    peer.transit = Math.max(transit, transitKept * peer.transit)
    this.#release(peer, key)
    peer.named.delete(key)
    peer.delivered = true
    peer.letsWait = false
    peer.owed = undefined
    peer.credit = Math.min(peer.credit + earned * this.#paces.largestSizeOf(task), mostCredit)
    if (this.#creditOf(peer, now) > 0) {
      peer.suspendedUntil = undefined
      peer.suspensions = 0
    }
  }

  /**
   * Records a kept merge. A merge names only the provers of its blocks, so it counts for the prover that began it first.
   * That tells nothing if others have helped: an empty claim would make all merges seem slow.
   *
   * @param began when this node began it
   */
  merged(range: Range, now: number, began: number | undefined): void {
    const [claim] = this.claims(range, now)
    if (began !== undefined && began <= (claim?.since ?? began)) this.#paces.proved(this.#me.prover, "merge", now - began, now)
    else if (claim !== undefined && claim.turn === undefined && began === undefined) {
      this.#paces.proved(claim.prover, "merge", now - claim.since, now)
    }
    for (const peer of this.#claimed.get(atomKey(range))?.peers ?? []) this.#release(peer, atomKey(range))
  }

  /**
   * A peer has not begun an atom that was due at some moment. If it says that it has had time, it is not waited for until
   * it delivers. A much slower peer could never do that again, and it only gets atoms that can wait.
   */
  missed(prover: Address, range: Range, dueAt: number): void {
    const peer = this.#peers.get(prover)
    if (peer?.idleSince === undefined || peer.idleSince > dueAt || this.#isSlow(peer)) return
    peer.letsWait = true
    peer.owed = { key: atomKey(range), since: dueAt }
  }

  /**
   * This node has overtaken a peer, and needs much longer than usual itself. Returns whether to give up: if the peer is a
   * near equal, the block is hard, and the peer is far ahead.
   */
  isJustHard(range: Range, holder: Address): boolean {
    const claimed = this.#claimed.get(atomKey(range))
    if (claimed?.holder?.prover !== holder || this.#isSlow(claimed.holder)) return false
    return claimed.isProbed = true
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
      if (expiresAt <= now || now - claim.since > longest * this.#longestFor(range, peer)) continue
      const due = this.#due(range, peer)
      const late = (now - claimed.since) / due
      const turn = late < 1 ? undefined : Math.floor(Math.log2(late))
      const plannedAt = this.#endsAt(peer, claim)
      // A late proof is expected to need as long again. But a near equal has probably met a block that is as hard here.
      const seemsStalled = late >= stalled && claimed.peers.size === 1 && !claimed.isProbed
      const endsAt = claim.withdrawnAt === undefined && (this.#isSlow(peer) || seemsStalled) ? now + Math.abs(plannedAt - now) : plannedAt
      claims.push({ prover: peer.prover, since: claim.since, expiresAt, endsAt, overdueAt: claimed.since + due, turn })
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

  /** Whether a peer's word may stop this node's work. If only this node has proven anything, it may not. */
  countsAsMuch(prover: Address): boolean {
    return !this.#delivered || this.#peers.get(prover)?.delivered === true
  }

  /** How long this node's proofs usually take; undefined before its first one. */
  get usualTime(): number | undefined {
    return this.#delivered ? this.#paces.of(this.#me.prover).shown : undefined
  }

  /** When a member's workers are free. Undefined if it is not waited for. */
  workersOf({ capacity, prover }: Member, now: number): Workers | undefined {
    const peer = this.#peers.get(prover)!
    if (peer.letsWait) return undefined
    const running = [...peer.claims.values()].filter(({ withdrawnAt }) => withdrawnAt === undefined)
    // A proof that is late is expected to need as long again.
    const waits = running.map((claim) => Math.abs(this.#endsAt(peer, claim) - now))
    while (waits.length < capacity) waits.push(0)
    return { prover, capacity, pace: this.paceOf(prover), isTimed: this.#paces.has(prover), waits: waits.sort((a, b) => a - b) }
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
      capacity: 0,
      issuedAt: Number.NEGATIVE_INFINITY,
      expiresAt: Number.NEGATIVE_INFINITY,
      idleSince: undefined,
      letsWait: false,
      owed: undefined,
      claims: new Map(),
      named: new Map(),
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

  /** An atom stays for a while after the last hint that named it, because its proof may come later. */
  #noteNamed({ expiresAt, issuedAt: before, named }: Peer, { atoms, issuedAt }: Hint, now: number): void {
    for (const key of atoms.map(atomKey)) {
      const known = named.get(key)
      const begun = now < expiresAt ? Math.min(issuedAt, now) : undefined
      named.set(key, { since: known?.lastAt === before ? known.since : begun, lastAt: issuedAt })
    }
    for (const [key, { lastAt }] of named) if (now - lastAt > 2 * this.#rules.lifetime) named.delete(key)
  }

  #endsAt({ prover }: Peer, { beganAt, range, withdrawnAt }: Announced): number {
    return withdrawnAt ?? beganAt + this.expected(range, prover)
  }

  #isSlow({ prover }: Peer): boolean {
    return this.paceOf(prover) > nearEqual * this.paceOf(this.#me.prover)
  }

  #shownPace({ prover }: Peer): number {
    return this.#paces.of(prover).shown ?? this.#paces.typical ?? this.#guess
  }

  /** How long an atom may take a peer without its fault. */
  #longestFor(range: Range, peer: Peer): number {
    return this.#shownPace(peer) * this.#paces.largestSizeOf(this.#atoms.taskOf(range))
  }

  /** No claim is overdue before this. A manifest's times count only until enough proofs are timed, because they may be a CPU's. */
  #leastWait(task: Task): number {
    const { firstGuess } = this.#rules
    return this.#paces.knows(task) ? Math.min(firstGuess, defaultHintRules.firstGuess) : firstGuess
  }

  /** The milliseconds of a peer's unit of credit. */
  #unitOf(peer: Peer, range: Range): number {
    return Math.max(this.#shownPace(peer), this.#leastWait(this.#atoms.taskOf(range)))
  }

  /** A peer's remaining credit, after all its present claims. */
  #creditOf(peer: Peer, now: number): number {
    let left = newcomer + peer.credit
    for (const [key, { range, since, withdrawnAt }] of peer.claims) {
      if (this.#claimed.get(key)!.holder !== peer) continue
      const late = ((withdrawnAt ?? now) - since - this.#longestFor(range, peer)) / this.#unitOf(peer, range)
      left -= Math.min(Math.max(late, 0), peer.delivered ? mostOpen * newcomer : Number.POSITIVE_INFINITY)
    }
    return left
  }

  /** Sees to it that {@link advance} looks again when the next claim ends, the credit is used up, or a suspension is over. */
  #foresee(peer: Peer, now: number): void {
    const { claims, expiresAt, suspendedUntil } = peer
    const changes = [expiresAt, suspendedUntil ?? expiresAt, ...Array.from(claims.values(), (claim) => this.#endOf(peer, claim, this.#rules.lifetime))]
    if (claims.size > 0) changes.push(now + this.#creditOf(peer, now) * Math.max(this.#shownPace(peer), this.#rules.grace) / claims.size)
    for (const change of changes) if (change > now) this.#nextChange = Math.min(this.#nextChange, change)
  }

  /** For how long a peer's proof is waited for before others begin the same: for a block that takes longer than usual, as far as the peer's credit goes. */
  #due(range: Range, peer: Peer): number {
    const usual = Math.max(overdue * this.#shownPace(peer), this.#leastWait(this.#atoms.taskOf(range)))
    const allowed = Math.max((newcomer + peer.credit) * this.#unitOf(peer, range), this.#rules.firstGuess)
    return Math.max(usual, Math.min(overdue * this.#longestFor(range, peer), allowed))
  }

  /** Another prover has proven a peer's atom. If the peer was still in time, it has kept its word. */
  #beaten(peer: Peer, key: AtomKey, now: number, isLater: (since: number) => boolean): void {
    const claim = peer.claims.get(key)!
    const { range, since, withdrawnAt = now } = claim
    const expected = this.expected(range, peer.prover)
    const wasOvertaken = isLater(since)
    if (wasOvertaken && now - since < this.#longestFor(range, peer)) return this.#release(peer, key)
    const isHolder = this.#claimed.get(key)!.holder === peer
    this.#lose(peer, key, now)
    if (isHolder && wasOvertaken && withdrawnAt - since > expected) {
      this.#paces.overtaken(peer.prover, this.#atoms.taskOf(range), withdrawnAt - since, now)
    }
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
    const { range, since, withdrawnAt } = peer.claims.get(key)!
    if (this.#claimed.get(key)!.holder === peer) {
      // Only the grace period is free. A peer could otherwise hold up others by feigning a slow line.
      const until = Math.min((withdrawnAt ?? now) + this.#waitFor(peer) - this.#rules.grace, now)
      peer.credit -= Math.max(until - since, 0) / this.#unitOf(peer, range)
      this.#nextChange = Math.min(this.#nextChange, now)
    }
    this.#release(peer, key)
  }

  /** Ignores a peer's claims until it has earned more than it owes, or until enough time has passed to treat it as a newcomer. */
  #suspend(peer: Peer, now: number): void {
    for (const key of peer.claims.keys()) this.#lose(peer, key, now)
    peer.delivered = false
    peer.credit = Math.min(peer.credit, -newcomer)
    peer.suspendedUntil = now + this.#rules.suspension * 2 ** Math.min(peer.suspensions++, mostDoublings)
    this.#changed = true
    this.#foresee(peer, now)
  }
}
