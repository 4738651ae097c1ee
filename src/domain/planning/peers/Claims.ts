/**
 * Keeps the peers' claims on atoms, and decides when one is late (OC-3). Times are in milliseconds.
 *
 * A late claim may be a hard block or a stalled prover, so the answer escalates:
 *
 * - *Overdue*, after 1.5 times its usual time: idle provers help, one more whenever the time has doubled.
 * - *Stalled*, after 8 times that: one prover tries it, even if it has other work.
 * - *Void*, after 50 times its usual time: it is ignored, however many provers have joined it.
 *
 * No claim is overdue before 15 seconds. A fixed wait would not do, because some blocks need many times as long as
 * expected: either all provers would start on those blocks, or a liar could delay every block. On a slow link, a hint
 * overtakes a large proof, so a claim outlasts its last hint by up to 30 seconds.
 */
import type { Address } from "../../Hash.ts"
import { type AtomKey, atomKey, type Range } from "../Atom.ts"
import { similarSpeedRatio } from "./EarliestFinish.ts"
import { defaultHintRules, type HintRules } from "./Hint.ts"
import type { Paces, Task } from "./Paces.ts"
import type { Announced, Peer } from "./Peer.ts"

const after = { overdue: 1.5, stalled: 8, void: 50 }

/** An atom that a peer works on. */
export interface Claim {
  readonly prover: Address
  /** When the peer first announced it. */
  readonly since: number
  /** When it expires, unless the peer repeats it. */
  readonly expiresAt: number
  /**
   * When its proof should come. That may have passed, if it is too early to tell a hard block from a stalled prover.
   */
  readonly endsAt: number
  readonly overdueAt: number
  /** The rank of the prover that should help, from 0 on. Undefined until the claim is overdue. */
  readonly turn: number | undefined
}

/** The peers that claim an atom. */
interface Claimed {
  readonly peers: Set<Peer>
  /** Since when there has always been one. */
  since: number
  /** The first of them, which keeps others off; undefined when it has given up. */
  holder: Peer | undefined
  /** Whether a further prover has tried it after it seemed stalled. */
  isProbed?: true
}

export class Claims {
  readonly #me: Address
  readonly #rules: HintRules
  readonly #paces: Paces
  readonly #taskOf: (range: Range) => Task
  readonly #claimed = new Map<AtomKey, Claimed>()

  constructor(me: Address, rules: HintRules, paces: Paces, taskOf: (range: Range) => Task) {
    this.#me = me
    this.#rules = rules
    this.#paces = paces
    this.#taskOf = taskOf
  }

  /** Records a peer's claim on an atom. The first claimant becomes the atom's holder. */
  add(peer: Peer, range: Range, since: number, now: number): void {
    const key = atomKey(range)
    const claimed: Claimed = this.#claimed.get(key) ?? { peers: new Set(), since, holder: peer }
    peer.claims.set(key, { range, since, withdrawnAt: undefined })
    this.#claimed.set(key, claimed)
    claimed.peers.add(peer)
    claimed.since = Math.min(claimed.since, since)
    if (claimed.holder && now - claimed.since >= after.stalled * this.#due(range, claimed.holder))
      claimed.isProbed = true
  }

  /** The believed claims on an atom, oldest first. */
  on(range: Range, now: number): ReadonlyArray<Claim> {
    const claimed = this.#claimed.get(atomKey(range))
    if (claimed === undefined) return []
    const claims: Array<Claim> = []
    for (const peer of claimed.peers) {
      const claim = peer.claims.get(atomKey(range))!
      const expiresAt = peer.endOf(claim, peer.deliveryTime)
      if (expiresAt <= now || now - claim.since > after.void * this.#longestFor(range, peer)) continue
      const due = this.#due(range, peer)
      const late = (now - claimed.since) / due
      const turn = late < 1 ? undefined : Math.floor(Math.log2(late))
      const rest = this.restOf(peer, claim, now)
      // A late proof is expected to need as long again. But a near equal has probably met a block that is as hard here.
      const isStalled = late >= after.stalled && claimed.peers.size === 1 && !claimed.isProbed
      const endsAt = claim.withdrawnAt ?? now + (this.#isSlow(peer) || isStalled ? Math.abs(rest) : rest)
      claims.push({ prover: peer.prover, since: claim.since, expiresAt, endsAt, overdueAt: claimed.since + due, turn })
    }
    return claims.length < 2 ? claims : claims.sort((a, b) => a.since - b.since)
  }

  /**
   * Returns the time until a running claim should end, negative if it is late.
   * An untimed peer may be any number of times slower, so it is not counted on once this node would have finished a
   * typical block.
   * Otherwise the first update after a restart would wait for the slowest prover.
   */
  restOf(peer: Peer, { range, since }: Announced, now: number): number {
    const elapsed = now - (peer.beganAt(range) ?? since)
    const isStranger = !this.#paces.has(peer.prover) && this.#paces.has(this.#me)
    if (isStranger && elapsed > this.#paces.paceOf(this.#me) + this.#rules.grace) return after.void * elapsed
    return this.expected(range, peer.prover) - elapsed
  }

  /** How long an atom should take a prover. */
  expected(range: Range, prover: Address = this.#me): number {
    return this.#paces.paceOf(prover) * this.#paces.sizeOf(this.#taskOf(range))
  }

  /** Whether a near equal of this node was the first to claim an atom, and still does. */
  isHeldByEqual(range: Range, prover: Address): boolean {
    const holder = this.#claimed.get(atomKey(range))?.holder
    return holder?.prover === prover && this.#paces.has(prover) && !this.#isSlow(holder)
  }

  /** Notes that this node has tried a stalled atom, and has given up. */
  probed(range: Range): void {
    const claimed = this.#claimed.get(atomKey(range))
    if (claimed !== undefined) claimed.isProbed = true
  }

  /** A peer's credit, less the delays of the claims with which it keeps others off. */
  creditOf(peer: Peer, now: number): number {
    return peer.credit.leftAfter(Array.from(peer.claims.values(), ({ range, since, withdrawnAt = now }) => {
      return this.#holds(peer, range)
        ? (withdrawnAt - since - this.#longestFor(range, peer)) / this.#unitOf(peer, range)
        : 0
    }))
  }

  /** Returns all peers with a recorded claim on an atom, even if that claim has expired. */
  claimants(range: Range): Iterable<Peer> {
    return this.#claimed.get(atomKey(range))?.peers ?? []
  }

  /**
   * Ends a claim on a block that a rival has proven, which began at `rivalSince`. To be overtaken in time costs
   * nothing.
   */
  beaten(peer: Peer, range: Range, rivalSince: number, now: number): void {
    const { since, withdrawnAt = now } = peer.claims.get(atomKey(range))!
    const wasOvertaken = rivalSince > since + this.#rules.grace
    if (wasOvertaken && now - since < this.#longestFor(range, peer)) return this.release(peer, range)
    if (wasOvertaken && this.#holds(peer, range) && withdrawnAt - since > this.expected(range, peer.prover)) {
      this.#paces.overtaken(peer.prover, this.#taskOf(range), withdrawnAt - since)
    }
    this.lose(peer, range, now)
  }

  /**
   * Ends a claim that came to nothing. Only the grace period is free, or a peer could delay others by feigning a slow
   * line.
   */
  lose(peer: Peer, range: Range, now: number): void {
    const { since, withdrawnAt = now } = peer.claims.get(atomKey(range))!
    const until = Math.min(withdrawnAt + peer.deliveryTime - this.#rules.grace, now)
    if (this.#holds(peer, range)) peer.credit.balance -= Math.max(until - since, 0) / this.#unitOf(peer, range)
    this.release(peer, range)
  }

  /** Removes a peer's claim on an atom, without charging its credit. */
  release(peer: Peer, range: Range): void {
    const claimed = this.#claimed.get(atomKey(range))
    peer.claims.delete(atomKey(range))
    claimed?.peers.delete(peer)
    if (claimed?.holder === peer) claimed.holder = undefined
    if (claimed?.peers.size === 0) this.#claimed.delete(atomKey(range))
  }

  /** Whether a peer was the first to claim an atom, and still claims it. */
  #holds(peer: Peer, range: Range): boolean {
    return this.#claimed.get(atomKey(range))?.holder === peer
  }

  /** Whether a peer needs more than `similarSpeedRatio` times as long for a block as this node. */
  #isSlow({ prover }: Peer): boolean {
    return this.#paces.paceOf(prover) > similarSpeedRatio * this.#paces.paceOf(this.#me)
  }

  /** How long an atom may take a peer without its fault. */
  #longestFor(range: Range, { prover }: Peer): number {
    return this.#paces.paceOf(prover, "shown") * this.#paces.largestSizeOf(this.#taskOf(range))
  }

  /**
   * The time of one unit of credit. A manifest's times count only until enough proofs are timed, because they may be a
   * CPU's.
   */
  #unitOf({ prover }: Peer, range: Range, paces = 1): number {
    const { firstGuess } = this.#rules
    const least = this.#paces.knows(this.#taskOf(range))
      ? Math.min(firstGuess, defaultHintRules.firstGuess)
      : firstGuess
    return Math.max(paces * this.#paces.paceOf(prover, "shown"), least)
  }

  /** The time until a claim is overdue. A large block gets more, as far as the peer's credit goes. */
  #due(range: Range, peer: Peer): number {
    const allowed = Math.max(peer.credit.balance * this.#unitOf(peer, range), this.#rules.firstGuess)
    return Math.max(
      this.#unitOf(peer, range, after.overdue),
      Math.min(after.overdue * this.#longestFor(range, peer), allowed)
    )
  }
}
