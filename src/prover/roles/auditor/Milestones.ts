/**
 * Caches the proven tallies at final blocks, as a long proof of the logs passes them.
 *
 * Without an archive, only the next claim or L1's newest state proves an account's credits. A reader that is months
 * behind gets its history in many pages, and each would otherwise read all logs up to that proof again.
 */
import type { ContractTotals } from "../../../chains/l1/logs/Completeness.ts"

/** The L1 blocks between two milestones, which is about the maximum that a later page reads. */
const spacing = 10_000

export class Milestones {
  /** Oldest first. A year of L1 has 263. */
  #known: Array<{ readonly block: number; readonly tally: ContractTotals }> = []

  /** Returns a function that records the ends of a proof's pages, up to the last final block. */
  recorder(from: number, final: number): (block: number, tally: ContractTotals) => void {
    let next = from + spacing
    return (block, tally) => {
      if (block < next || block > final) return
      next = block + spacing
      const isNear = this.#known.some((known) => Math.abs(known.block - block) < spacing)
      if (!isNear) this.#known = [...this.#known, { block, tally }].toSorted((one, other) => one.block - other.block)
    }
  }

  /** Returns the first milestone from a block on. */
  firstFrom(block: number): { readonly block: number; readonly tally: ContractTotals } | undefined {
    return this.#known.find((known) => known.block >= block)
  }

  /** Clears all milestones, because logs that contradict one may be the true ones. */
  clear(): void {
    this.#known = []
  }
}
