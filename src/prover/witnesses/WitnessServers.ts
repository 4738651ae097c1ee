/**
 * Decides when each of a ledger's servers is asked for a witness.
 *
 * Only a proof shows that a witness is right, and an honest server has a block a moment before its witness. If all
 * servers were asked at once, a faulty validator would win that race with each of its addresses. So the servers start
 * one after the other, in the order of the list, which begins with one address of each validator (LK-3).
 */
import type { Ledger } from "../../chains/ledger/LedgerSource.ts"

/** The head start of a server over the next one, and the maximum over any other. */
const headStartMillis = { step: 5_000, max: 20_000 }

export class WitnessServers {
  #order: ReadonlyArray<Ledger> = []
  /** The servers whose last witness has given no proof. */
  readonly #blamed = new WeakSet<Ledger>()
  #hasBlamed = false
  /** The server whose witness has given the latest proof. */
  #proven: Ledger | undefined

  /** Sets the list of servers, and returns them in order. New ones go last, so a change of address gains nothing. */
  keepTo(listed: ReadonlyArray<Ledger>): ReadonlyArray<Ledger> {
    return this.#order = [...new Set([...this.#order.filter((server) => listed.includes(server)), ...listed])]
  }

  /**
   * Returns how long a request waits before it asks a server. Until a witness fails, the first two servers are asked at
   * once, so that an outage of one costs no time.
   */
  delayMillisOf(server: Ledger): number {
    const place = this.#order.indexOf(server)
    if (place > 0 && this.#blamed.has(server)) return headStartMillis.max
    return Math.min(Math.max(place - (this.#hasBlamed ? 0 : 1), 0) * headStartMillis.step, headStartMillis.max)
  }

  /**
   * Puts a server first because it has sent a witness. Servers that were slow or lacked the witness fall back only among
   * the first three: otherwise a validator's further addresses would soon be ahead of all others.
   */
  onServed(server: Ledger, late: ReadonlySet<Ledger>): void {
    this.#blamed.delete(server)
    this.#move(server, 0)
    const first = this.#order.slice(0, 3).toSorted((one, other) => Number(late.has(one)) - Number(late.has(other)))
    this.#order = [...first, ...this.#order.slice(first.length)]
  }

  /** Records that a server's witness has given a proof. */
  onProven(server: Ledger): void {
    this.#proven = server
  }

  /**
   * Puts a server last because its witness has given no proof. The server of the latest proof gets every second attempt,
   * because proofs also fail for other reasons, and that must not bring all untried addresses ahead of it.
   */
  onFailed(server: Ledger): void {
    this.#hasBlamed = true
    this.#blamed.add(server)
    this.#move(server, Infinity)
    if (this.#proven !== undefined && this.#proven !== server) this.#move(this.#proven, 0)
  }

  #move(server: Ledger, place: number): void {
    this.#order = this.#order.filter((other) => other !== server).toSpliced(place, 0, server)
  }
}
