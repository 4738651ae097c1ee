/**
 * Decides whether a peer's claims count (OC-3).
 *
 * Credit is counted in the peer's own usual proofs, so that a slow prover is judged like a fast one. A claim that comes
 * to nothing costs the time for which it kept others off, and a proof earns a part of its time. So a liar has to prove
 * blocks to keep delaying others, and a new name costs it a bond.
 *
 *     Newcomer --a proof--> Proven --no credit--> Suspended --time--> Newcomer
 */
export type Trust = { readonly _tag: "Newcomer" | "Proven" } | { readonly _tag: "Suspended"; readonly until: number }

/** A newcomer's credit, and the highest credit. */
const initial = 4
const most = 24
/** The credit that a proof earns for each unit of its size. */
const earned = 0.5
/** The most that one running claim costs a proven peer, because a proof may take long without its fault. */
const mostOpen = 2
/** How often a suspension doubles at most. The first lasts an hour (`suspension` in `Hint.ts`). */
const maxDoublings = 6

export class HintTrust {
  trust: Trust = { _tag: "Newcomer" }
  balance = initial
  #suspensions = 0

  /**
   * Returns the credit that remains after the delays of the peer's running claims.
   *
   * @param delays how late each of its running claims is
   */
  leftAfter(delays: ReadonlyArray<number>): number {
    const limit = this.trust._tag === "Proven" ? mostOpen : Infinity
    return delays.reduce((left, delay) => left - Math.min(Math.max(delay, 0), limit), this.balance)
  }

  /**
   * Credits a delivered proof. Until its first timed proof, a slow peer looks like a liar, so that proof restores its
   * credit.
   */
  earn(size: number, isFirst: boolean): void {
    this.balance = Math.min((isFirst ? Math.max(this.balance, initial) : this.balance) + earned * size, most)
    if (this.balance <= 0) return
    this.trust = { _tag: "Proven" }
    this.#suspensions = 0
  }

  /**
   * Suspends the peer's claims.
   *
   * @param first the duration of a first suspension. It doubles with each further one.
   */
  suspend(first: number, now: number): void {
    this.balance = Math.min(this.balance, 0)
    this.trust = { _tag: "Suspended", until: now + first * 2 ** Math.min(this.#suspensions++, maxDoublings) }
  }

  /** Ends a suspension whose time is over. The peer becomes a newcomer with the initial credit. */
  advance(now: number): void {
    if (this.trust._tag !== "Suspended" || now < this.trust.until) return
    this.trust = { _tag: "Newcomer" }
    this.balance = initial
  }
}
