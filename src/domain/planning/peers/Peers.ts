/**
 * The provers that share the work (OC-3). It passes their hints and proofs on to `Peer.ts`, `Claims.ts`, `HintTrust.ts`
 * and `Paces.ts`.
 *
 * A hint is advice and never a lock. A node judges peers by what it sees itself: what they say about each other, or
 * about how long a proof takes, counts for nothing, because liars would vouch for each other.
 *
 * A node that starts in a backlog would repeat its peers' work. So if the manifest states over 30 seconds for a proof,
 * the node first listens for up to 15 seconds, until it has heard all registered provers.
 */
import type { Address } from "../../Hash.ts"
import { atomKey, type Range } from "../Atom.ts"
import { Claims } from "./Claims.ts"
import { similarSpeedRatio, type ProverAvailability } from "./EarliestFinish.ts"
import type { Hint, HintRules } from "./Hint.ts"
import { Paces, type Task } from "./Paces.ts"
import { Peer } from "./Peer.ts"
import type { Member } from "./Rendezvous.ts"

/** The planner's data about atoms. */
export interface Atoms {
  /** Whether the atom still needs a proof. */
  readonly isOpen: (range: Range) => boolean
  readonly taskOf: (range: Range) => Task
  /** The number of blocks from the oldest one without a proof on. */
  readonly backlog: () => number
  /** When this node began the oldest of the proofs that it is making; undefined if it makes none. */
  readonly begunAt: () => number | undefined
}

export class Peers {
  readonly paces: Paces
  readonly claims: Claims
  readonly #rules: HintRules
  readonly #atoms: Atoms
  readonly #peers = new Map<Address, Peer>()
  #me: Member
  /** Whether this node has delivered a proof. */
  #delivered = false
  /**
   * The workers that count of a prover without a proof: its share of the backlog, so that a liar leaves no one idle.
   */
  #newcomers = 1
  /** When time alone next changes who takes part. */
  #nextChange = -Infinity
  #members: ReadonlyArray<Member> = []
  /** Whether the members may be others than they were. */
  #changed = true

  /**
   * Creates the set of peers.
   *
   * @param given provers to expect before their first hint, for the lifetime of one hint
   */
  constructor(me: Member, given: ReadonlyArray<Member>, rules: HintRules, atoms: Atoms, now: number) {
    this.paces = new Paces(rules.firstGuess)
    this.claims = new Claims(me.prover, rules, this.paces, atoms.taskOf)
    this.#me = me
    this.#rules = rules
    this.#atoms = atoms
    for (const { capacity, prover } of given) {
      if (prover !== me.prover) Object.assign(this.#peer(prover), { capacity, expiresAt: now + rules.lifetime })
    }
  }

  /** Sets this node's number of concurrent proofs. */
  resize(capacity: number): void {
    this.#me = { ...this.#me, capacity }
    this.#changed = true
  }

  /**
   * Forgets the provers that have left the registry, once their hints and claims have ended. Silence alone must not
   * erase a debt, or a pace.
   */
  retain(registered: ReadonlySet<Address>, now: number): void {
    for (const [prover, { claims, expiresAt }] of this.#peers) {
      if (!registered.has(prover) && expiresAt <= now && claims.size === 0) this.#peers.delete(prover)
    }
    this.paces.retain((prover) => prover === this.#me.prover || registered.has(prover) || this.#peers.has(prover))
    this.#changed = true
  }

  /** Records the hint of another registered prover. */
  hear(hint: Hint, now: number): void {
    this.advance(now)
    const peer = this.#peer(hint.prover)
    if (peer.expiresAt <= now || peer.capacity !== hint.capacity) this.#changed = true
    if (!peer.hear(hint, this.#atoms.isOpen, now)) return
    const named = new Map(hint.atoms.slice(0, peer.believed(this.#newcomers)).map((range) => [atomKey(range), range]))
    for (const [key, claim] of peer.claims) claim.withdrawnAt = named.has(key) ? undefined : claim.withdrawnAt ?? now
    for (const [key, range] of named) {
      if (!peer.claims.has(key) && this.#atoms.isOpen(range))
        this.claims.add(peer, range, Math.min(hint.issuedAt, now), now)
    }
    this.#foresee(peer, now)
  }

  /**
   * Records a block's proof.
   *
   * @param began when this node began the same block, unless it only helped
   */
  delivered(prover: Address, range: Range, now: number, began?: number): void {
    const task = this.#atoms.taskOf(range)
    const peer = this.#peers.get(prover)
    // A proof without a hint may have begun at any time.
    const since = (prover === this.#me.prover ? began : peer?.beganAt(range)) ?? -Infinity
    for (const other of this.claims.claimants(range)) {
      if (other === peer) continue
      this.claims.beaten(other, range, since, now)
      this.#nextChange = now
    }
    const isOvertaken = began !== undefined && since > began + this.#rules.grace
    if (isOvertaken && now - began > this.claims.expected(range))
      this.paces.overtaken(this.#me.prover, task, now - began)
    this.#changed = true
    if (peer !== undefined) this.#reward(peer, range, now)
    if (prover !== this.#me.prover) return
    this.#delivered = true
    if (began !== undefined) this.paces.proved(prover, task, now - began)
  }

  /** Credits a peer for a block's proof, records its proving and transit times, and releases its claim. */
  #reward(peer: Peer, range: Range, now: number): void {
    const { claims, paces } = this
    const task = this.#atoms.taskOf(range)
    const since = peer.beganAt(range)
    const isFirst = since !== undefined && !paces.has(peer.prover)
    const claim = peer.claims.get(atomKey(range))
    const transit = now - (claim?.withdrawnAt ?? now)
    if (claim !== undefined) paces.travelled(peer.prover, transit, now)
    if (since !== undefined) paces.proved(peer.prover, task, paces.withoutTransit(now - since, claims.expected(range)))
    claims.release(peer, range)
    peer.delivered(range, transit)
    peer.credit.earn(paces.largestSizeOf(task), isFirst)
  }

  /**
   * Records a merge. It names only the provers of its blocks, so it counts for the prover that began it first. That
   * tells nothing if others have helped: an empty claim would make all merges seem slow.
   */
  merged(range: Range, now: number, began: number | undefined): void {
    const [claim] = this.claims.on(range, now)
    if (began !== undefined && began <= (claim?.since ?? began))
      this.paces.proved(this.#me.prover, "merge", now - began)
    if (began === undefined && claim !== undefined && claim.turn === undefined)
      this.paces.proved(claim.prover, "merge", now - claim.since)
    for (const peer of this.claims.claimants(range)) this.claims.release(peer, range)
  }

  /** Notes that a peer has not begun a task that was due. */
  missed(prover: Address, dueAt: number): void {
    this.#peers.get(prover)?.missed(dueAt)
  }

  /** Lets time pass: claims end, and peers are suspended or return. */
  advance(now: number): void {
    const share = Math.floor(this.#atoms.backlog() / Math.max(this.#peers.size + 1, 2))
    const newcomers = Math.min(Math.max(share, 1), this.#rules.mostCapacity)
    this.#changed ||= newcomers !== this.#newcomers
    this.#newcomers = newcomers
    if (now < this.#nextChange) return
    if (!this.#delivered) this.paces.guess = Math.max(this.paces.guess, now - (this.#atoms.begunAt() ?? now))
    this.#nextChange = Infinity
    this.#changed = true
    for (const peer of this.#peers.values()) {
      for (const claim of peer.claims.values()) {
        // L1 or the ledger may have made the atom useless: that is not the peer's fault.
        if (!this.#atoms.isOpen(claim.range)) this.claims.release(peer, claim.range)
        else if (peer.endOf(claim) <= now) this.claims.lose(peer, claim.range, now)
      }
      peer.credit.advance(now)
      if (peer.credit.trust._tag !== "Suspended" && this.claims.creditOf(peer, now) <= 0) {
        for (const { range } of peer.claims.values()) this.claims.lose(peer, range, now)
        peer.credit.suspend(this.#rules.suspension, now)
      }
      this.#foresee(peer, now)
    }
  }

  /** What the peers work on. */
  get work(): ReadonlyArray<Range & { readonly prover: Address }> {
    return Array.from(this.#peers.values()).flatMap(({ claims, prover }) =>
      Array.from(claims.values()).flatMap(({ range: { from, to }, withdrawnAt }) =>
        withdrawnAt === undefined ? [{ prover, from, to }] : []
      )
    )
  }

  /** Whether a peer that is about as fast as this node has an idle worker. */
  get hasIdleEqual(): boolean {
    const slowest = similarSpeedRatio * this.paces.paceOf(this.#me.prover)
    return this.#members.some(({ prover }) =>
      this.#peers.get(prover)?.availability._tag === "Idle" && this.paces.paceOf(prover) <= slowest
    )
  }

  /** Whether a peer's word may stop this node's work. If only this node has proven anything, it may not. */
  countsAsMuch(prover: Address): boolean {
    return !this.#delivered || this.#peers.get(prover)?.credit.trust._tag === "Proven"
  }

  /**
   * When a member's workers are free. A late proof is expected to need as long again. Undefined if it gets no tasks.
   */
  workersOf({ capacity, prover }: Member, now: number): ProverAvailability | undefined {
    const peer = this.#peers.get(prover)!
    if (peer.availability._tag === "Unresponsive") return undefined
    const running = [...peer.claims.values()].filter(({ withdrawnAt }) => withdrawnAt === undefined)
    const waits = running.map((claim) => Math.abs(this.claims.restOf(peer, claim, now)))
    while (waits.length < capacity) waits.push(0)
    return {
      prover,
      capacity,
      pace: this.paces.paceOf(prover),
      isTimed: this.paces.has(prover),
      waits: waits.sort((a, b) => a - b)
    }
  }

  /**
   * The provers that take part, this node first and as its peers see it. The array stays the same one until a member
   * changes.
   */
  members(now: number): ReadonlyArray<Member> {
    if (!this.#changed) return this.#members
    this.#changed = false
    const members = [{
      prover: this.#me.prover,
      capacity: Math.min(this.#me.capacity, this.#delivered ? Infinity : this.#newcomers)
    }]
    for (const peer of this.#peers.values()) {
      const capacity = peer.believed(this.#newcomers)
      if (peer.expiresAt > now && capacity > 0) members.push({ prover: peer.prover, capacity })
    }
    const isSame = members.length === this.#members.length &&
      members.every(({ capacity, prover }, i) =>
        prover === this.#members[i]!.prover && capacity === this.#members[i]!.capacity
      )
    if (!isSame) this.#members = members
    return this.#members
  }

  /** Returns a prover's peer record, and creates it if there is none. */
  #peer(prover: Address): Peer {
    return this.#peers.getOrInsertComputed(prover, () => new Peer(prover, this.#rules))
  }

  /** Makes {@link advance} look again when the next claim ends, the credit is used up, or a suspension is over. */
  #foresee(peer: Peer, now: number): void {
    const { claims, credit: { trust }, expiresAt, prover } = peer
    const changes = [expiresAt, ...Array.from(claims.values(), (claim) => peer.endOf(claim))]
    const unit = Math.max(this.paces.paceOf(prover, "shown"), this.#rules.grace)
    changes.push(trust._tag === "Suspended" ? trust.until : now + this.claims.creditOf(peer, now) * unit / claims.size)
    for (const change of changes) if (change > now) this.#nextChange = Math.min(this.#nextChange, change)
  }
}
