/**
 * What one prover's hints have said (OC-3). Times are in milliseconds.
 */
import type { Address } from "../../Hash.ts"
import { type AtomKey, atomKey, type Range } from "../Atom.ts"
import { HintTrust } from "./HintTrust.ts"
import type { Hint, HintRules } from "./Hint.ts"

/**
 * Whether a peer has a free worker. `Unresponsive`: it let its task wait while it was idle, and gets no more until it
 * delivers a proof.
 */
type Availability = { readonly _tag: "Busy" | "Unresponsive" } | { readonly _tag: "Idle"; readonly since: number }

/** A believed announcement of one atom. */
export interface Announced {
  readonly range: Range
  readonly since: number
  /** When its hints stopped naming the atom. It was either finished, so that the proof arrives soon, or given up. */
  withdrawnAt: number | undefined
}

/** The factor by which a finished proof may exceed its peer's transit time. */
const transitMargin = 1.5
/** A quicker proof leaves this part of the transit time. */
const transitKept = 0.75

export class Peer {
  readonly prover: Address
  readonly credit = new HintTrust()
  readonly claims = new Map<AtomKey, Announced>()
  availability: Availability = { _tag: "Busy" }
  capacity = 0
  expiresAt = -Infinity
  readonly #rules: HintRules
  /** The atoms in its recent hints, believed or not. They stay for a while, because their proofs may come later. */
  readonly #named = new Map<AtomKey, { readonly since: number | undefined; readonly lastAt: number }>()
  #issuedAt = -Infinity
  #transit = 0

  constructor(prover: Address, rules: HintRules) {
    this.prover = prover
    this.#rules = rules
  }

  /**
   * The number of its workers that count: at most `newcomers` until it has delivered a proof, and none while it is
   * suspended.
   */
  believed(newcomers: number): number {
    const { _tag } = this.credit.trust
    return Math.min(this.capacity, _tag === "Proven" ? this.#rules.mostCapacity : _tag === "Newcomer" ? newcomers : 0)
  }

  /** How long to wait for a proof that its hints no longer name. On a slow line, a hint overtakes a large proof. */
  get deliveryTime(): number {
    return Math.max(this.#rules.grace, Math.min(transitMargin * this.#transit, this.#rules.lifetime))
  }

  /**
   * Returns when the peer began some work. Undefined if its hints had lapsed then, because the end would make it seem
   * fast.
   */
  beganAt(range: Range): number | undefined {
    return this.#named.get(atomKey(range))?.since
  }

  /** When a claim is over: with the peer's hint, or some time after it was withdrawn. */
  endOf({ withdrawnAt = Infinity }: Announced, later: number = this.#rules.lifetime): number {
    return Math.min(this.expiresAt, withdrawnAt + later)
  }

  /** Records a hint. Returns false if it is outdated. */
  hear({ atoms, capacity, expiresAt, issuedAt }: Hint, isOpen: (range: Range) => boolean, now: number): boolean {
    const { lifetime, mostCapacity } = this.#rules
    const until = Math.min(expiresAt, issuedAt + lifetime, now + lifetime)
    if (until <= now || issuedAt <= this.#issuedAt) return false
    const begun = now < this.expiresAt ? Math.min(issuedAt, now) : undefined
    for (const key of atoms.map(atomKey)) {
      const known = this.#named.get(key)
      this.#named.set(key, { since: known?.lastAt === this.#issuedAt ? known.since : begun, lastAt: issuedAt })
    }
    for (const [key, { lastAt }] of this.#named) if (now - lastAt > 2 * lifetime) this.#named.delete(key)
    this.capacity = Math.min(Math.max(capacity, 0), mostCapacity)
    this.#issuedAt = issuedAt
    this.expiresAt = until
    // To name finished work must not pass for being busy.
    const isIdle = atoms.filter(isOpen).length < this.capacity
    if (this.availability._tag === "Busy" && isIdle) this.availability = { _tag: "Idle", since: now }
    if (this.availability._tag === "Idle" && !isIdle) this.availability = { _tag: "Busy" }
    return true
  }

  /** Marks the peer as unresponsive if it has been idle since a task of its own was due. */
  missed(dueAt: number): void {
    if (this.availability._tag === "Idle" && this.availability.since <= dueAt)
      this.availability = { _tag: "Unresponsive" }
  }

  /** Records the arrival of the peer's proof: updates its transit time, and ends the state `Unresponsive`. */
  delivered(range: Range, transit: number): void {
    this.#transit = Math.max(transit, transitKept * this.#transit)
    this.#named.delete(atomKey(range))
    if (this.availability._tag === "Unresponsive") this.availability = { _tag: "Busy" }
  }
}
