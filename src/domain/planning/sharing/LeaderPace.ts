/**
 * Decides whether a node is fast enough to lead runs (OC-7). Times are in milliseconds.
 *
 * A run waits for its leader's last proofs, and L1 books again for every leader that settles, however late. So a slow
 * node must stay out from the start. It books only if its proof of a usual block takes at most `leaderProofTime`.
 *
 * A bound that follows the peers' speed fails, because a rival can feign speed, and would then lead alone. A fixed
 * bound fails if no prover meets it, because all runs are then an open race. So peers can only loosen the bound: a near
 * equal of the fastest rival books too.
 *
 * A user can make blocks costly for a while. So a node that has been fast enough counts as such for a week, and any
 * other node times itself again and again: see `SpeedTrials.ts`.
 *
 * Example, with a bound of 2 minutes. Beside a rival that needs 1 minute, a node that needs 3 does not book. If the
 * fastest rival needs 2.5 minutes, both book.
 *
 * Known limit: a prover that has booked once leads for as long as it settles in time. A slow node can get that booking
 * while batches are nearly empty, or while it hears no faster prover.
 */
import { Schema } from "effect"
import type { Booking } from "../../contracts/Bookings.ts"
import type { Address } from "../../Hash.ts"
import { day, minute } from "../../SpanText.ts"
import { similarSpeedRatio } from "../peers/EarliestFinish.ts"
import type { Peers } from "../peers/Peers.ts"

/** What a node keeps across a restart. */
export const PaceRecord = Schema.Struct({
  /** Its time for a usual block. Absent until it has finished a proof. */
  pace: Schema.optionalKey(Schema.Finite),
  /** When it last timed itself, and when it was last fast enough. */
  timedAt: Schema.Finite,
  passedAt: Schema.optionalKey(Schema.Finite)
})
export type PaceRecord = typeof PaceRecord.Type

/** Why a node does not book. */
export const TooSlow = Schema.Struct({
  /** Its milliseconds for a usual block. `null` until it has timed a proof. */
  pace: Schema.NullOr(Schema.Finite),
  /** The rollup's `leaderProofTime`, in milliseconds. */
  bound: Schema.Finite
}).annotate({ identifier: "TooSlow" })
export type TooSlow = typeof TooSlow.Type

/**
 * The interval at which a node times itself. A pace is the median of seven proofs, so four quick ones correct it within
 * the hour.
 */
export const timedEvery = 12 * minute

/**
 * The time after its start in which a node goes by the bound alone. It knows no rival's pace yet, and would take itself
 * for the fastest.
 */
const listensFor = 10 * minute

/**
 * The time after the start from which only rivals that have booked count. Otherwise a fast one could keep every run
 * without a leader.
 */
const rivalsBookWithin = 60 * minute

const passLasts = 7 * day

/**
 * Whether a pace is within the bound, or close to that of the fastest rival.
 *
 * @param rivals the paces of the other provers, as far as the node has timed them
 */
export const isFastEnough = (pace: number, bound: number, rivals: ReadonlyArray<number>): boolean => {
  return pace <= Math.max(bound, similarSpeedRatio * Math.min(...rivals))
}

export class LeaderPace {
  /** The rollup's `leaderProofTime`. Undefined while the node may book at any pace. */
  bound: number | undefined
  readonly #me: Address
  readonly #startedAt: number
  #record: PaceRecord | undefined

  constructor(me: Address, bound: number | undefined, record: PaceRecord | undefined, now: number) {
    this.#me = me
    this.bound = bound
    this.#startedAt = now
    this.#record = record
  }

  /** The record to store. It is another object only after a change that is worth storing. */
  get record(): PaceRecord | undefined {
    return this.#record
  }

  /** Returns the node's pace and the bound if it is too slow to book, and otherwise undefined. */
  tooSlow(now: number): TooSlow | undefined {
    const { bound } = this
    const { pace, passedAt = -Infinity } = this.#record ?? {}
    const mayBook = bound === undefined || now < passedAt + passLasts || (pace ?? Infinity) <= bound
    return mayBook ? undefined : { pace: pace ?? null, bound }
  }

  /**
   * Records the node's pace after a proof of its own, if the node counts as too slow or its record is stale. A leader
   * that is silent for a moment is still a rival.
   */
  timed(peers: Pick<Peers, "members" | "paces">, bookings: ReadonlyArray<Booking>, now: number): void {
    const { bound } = this
    if (bound === undefined) return
    const pace = peers.paces.of(this.#me).shown
    if (pace === undefined || (this.tooSlow(now) === undefined && !this.isStale(now))) return
    const heard = now < this.#startedAt + rivalsBookWithin ? peers.members(now) : []
    const provers = [...heard.map(({ prover }) => prover), ...bookings.map(({ leader }) => leader)]
    const rivals = provers.filter((prover) => prover !== this.#me).flatMap((rival) => peers.paces.of(rival).shown ?? [])
    const knowsRivals = now >= this.#startedAt + listensFor
    const passes = knowsRivals ? isFastEnough(pace, bound, rivals) : pace <= bound
    this.#record = { ...this.#record, pace: Math.ceil(pace), timedAt: now, ...passes && { passedAt: now } }
  }

  /** Whether the node's last timing is too old, or lies in the future because the last process's clock was ahead. */
  isStale(now: number): boolean {
    return Math.abs(now - (this.#record?.timedAt ?? -Infinity)) >= timedEvery
  }
}
