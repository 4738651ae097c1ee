/**
 * The backlog: prover gas that is checkpointed on L1 and still unproven beyond the target lag (FM-2).
 *
 * It is a function of public data: headers, the times at which L1 registered checkpoints, and the tip.
 *
 * Known limit: under the backlog term, an observer cannot recompute a header's price while proofs are late. The header
 * does not state the backlog, which also depends on how much of L1 the sequencer had read.
 */
import { BlockNumber, cappedGas, type ProverGas } from "../Amount.ts"

/** A checkpoint and the timestamp of the L1 block that registered it, in seconds since 1970. */
export interface RegisteredCheckpoint {
  readonly number: BlockNumber
  readonly registeredAt: bigint
}

/** The last settled block, and the checkpoints that wait. */
export interface SettlementView {
  /** The last block that L1 knows to be proven. */
  readonly tip: BlockNumber
  /** Registered checkpoints, oldest first; those that the tip has reached do not count. */
  readonly checkpoints: ReadonlyArray<RegisteredCheckpoint>
}

/**
 * The last block that is overdue at `now`; the tip when none is. A block waits since the first checkpoint at or beyond
 * it was registered, and is overdue when that is longer ago than `targetLag`. All times in seconds.
 */
export const overdueUpTo = ({ checkpoints, tip }: SettlementView, now: bigint, targetLag: bigint): BlockNumber =>
  checkpoints.reduce(
    (last, { number, registeredAt }) => now - registeredAt > targetLag && number > last ? number : last,
    tip
  )

/** Prover gas of the overdue blocks at `now`, in seconds since 1970. */
export const overdueGas = (gas: GasTotals, view: SettlementView, now: bigint, targetLag: bigint): ProverGas =>
  gas.between(view.tip, overdueUpTo(view, now, targetLag))

/** Prover gas of the newest blocks of a chain, summed so that any stretch of it costs one subtraction. */
export class GasTotals {
  #first = 0
  readonly #upTo: Array<bigint> = []

  /**
   * Records a block's gas. A block that is known replaces that one and all after it. One that does not follow the last
   * one starts anew.
   */
  record(number: BlockNumber, gas: ProverGas): void {
    if (number < this.#first || number > this.#first + this.#upTo.length) {
      this.#first = number
      this.#upTo.length = 0
    }
    this.#upTo.length = number - this.#first
    this.#upTo.push((this.#upTo[this.#upTo.length - 1] ?? 0n) + gas)
  }

  /** Gas of the blocks after one, up to and with another. Blocks that are not recorded count nothing. */
  between(after: BlockNumber, upTo: BlockNumber): ProverGas {
    const last = this.#upTo.length - 1
    const total = (number: number) => this.#upTo[Math.min(number - this.#first, last)] ?? 0n
    return cappedGas(upTo > after ? total(upTo) - total(after) : 0n)
  }
}
