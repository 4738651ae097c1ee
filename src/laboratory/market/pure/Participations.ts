/**
 * Which provers of a network stand back. The node's own rule decides.
 */
import {
  afterUpdate,
  longestWaitOf,
  type PaidUpdate,
  proving,
  type Participation,
  standsBackUntil
} from "../../../domain/planning/sharing/StandingBack.ts"
import type { Market } from "../Market.ts"
import type { Prover } from "./PureProver.ts"

/** A block of an update. */
export interface SettledBlock {
  /** The prover of the network that had proven it, and expected its fees. */
  readonly maker: Prover | undefined
  /** Whether the update has that proof. */
  readonly isPaid: boolean
}

export class Participations {
  readonly #longestWait: number
  /** Provers without losses have no entry. */
  readonly #participations = new Map<Prover, Participation>()

  constructor({ rollup }: Market) {
    this.#longestWait = longestWaitOf(rollup.parameters)
  }

  /** The provers that prove nothing now. Times are seconds. */
  standingBack(oldestSince: number, second: number): ReadonlyArray<Prover> {
    if (this.#participations.size === 0) return []
    const standsBack = (participation: Participation): boolean =>
      standsBackUntil(participation, 1_000 * oldestSince, this.#longestWait, 1_000 * second) !== undefined
    return [...this.#participations].flatMap(([prover, participation]) => standsBack(participation) ? [prover] : [])
  }

  /** Judges an update whose first block waited for so many seconds. */
  settle(blocks: ReadonlyArray<SettledBlock>, waited: number, second: number): void {
    const made = blocks.filter(({ maker }) => maker !== undefined)
    if (this.#participations.size === 0 && made.every(({ isPaid }) => isPaid)) return
    const byMaker = Map.groupBy(made, ({ maker }) => maker!)
    const paidIn = (some: ReadonlyArray<SettledBlock>): number => some.filter(({ isPaid }) => isPaid).length
    const isShared = 2 * paidIn(made) > blocks.length
    for (const prover of new Set([...this.#participations.keys(), ...byMaker.keys()])) {
      if (!prover.group.standsBack) continue
      const own = byMaker.get(prover) ?? []
      const update: PaidUpdate = { proofs: own.length, paid: paidIn(own), waited: 1_000 * waited, isShared }
      const participation = afterUpdate(this.#participations.get(prover) ?? proving, update, 1_000 * second)
      if (participation === proving) this.#participations.delete(prover)
      else this.#participations.set(prover, participation)
    }
  }
}
