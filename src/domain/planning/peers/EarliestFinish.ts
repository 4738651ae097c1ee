/**
 * Decides who proves a task, by when each prover would finish it (OC-3). Times are milliseconds from now.
 *
 * Every node plays the same queue of tasks through, the most urgent first, and does its own part of it. To give each
 * task to the prover that finishes first would not do. The fastest of three similar provers would get nearly all pay at
 * light load, and two nodes whose figures differ by a second would both begin. So speed decides only where it changes
 * the wait. Among the provers that are *in time*, a hash decides (`Rendezvous.ts`).
 *
 * Example: a rig needs 16 s for a block, and each of a farm's eight workers 128 s. Ten blocks wait. The rig gets the
 * first seven, of which it finishes the last after 112 s. It would finish the eighth after 128 s, and so would the
 * farm. The ninth and the tenth go to the farm. Had the farm begun the first block, the rig would overtake it.
 */
import type { Atom } from "../Atom.ts"
import type { Member, Rendezvous } from "./Rendezvous.ts"

/** The ratio of paces up to which two provers count as equally fast. */
export const similarSpeedRatio = 1.6

/** The factor by which begun work must be slower than a fresh start for another prover to overtake it. */
const muchLater = 2

/** The share of a proof's time by which two times may differ and count as the same, beside half of the grace period. */
const sameTime = 0.1

/** A prover's pace, and when each of its workers is free, as far as this node believes it. */
export interface ProverAvailability extends Member {
  /** Its time for a usual block. */
  readonly pace: number
  /** Whether that pace comes from a proof. If not, it may be far too short. */
  readonly isTimed?: boolean
  /** When each of its workers is free, the soonest first. */
  readonly waits: Array<number>
}

export interface Job {
  readonly atom: Atom
  /** In usual blocks. */
  readonly size: number
  /** When the first of the provers that work on it should finish. Undefined if there is none. */
  readonly rest?: number | undefined
  /** For how long a block's proof is not needed, because its update is not full yet. */
  readonly slack?: number | undefined
  /** For how long a prover has failed to begin it. It is expected to need as long again. */
  readonly delayOf?: ((prover: Member["prover"]) => number) | undefined
  /** Whether a peer puts other work first. It is then counted on only while it has a free worker. */
  readonly isLeftBy?: ((prover: Member["prover"]) => boolean) | undefined
}

/** When a prover would begin and finish a task. */
export interface Bid {
  readonly workers: ProverAvailability
  readonly begins: number
  readonly ends: number
}

/** Whether work that ends after `rest` is worth overtaking by a prover that finishes after `ends`. */
export const isMuchLater = (rest: number, ends: number, grace: number): boolean => rest > muchLater * ends + grace

export class Forecast {
  /** The provers that are waited for. This node comes first. */
  readonly provers: ReadonlyArray<ProverAvailability>
  /** The pace of the fastest of them. */
  readonly fastest: number
  readonly #rendezvous: Rendezvous
  readonly #grace: number
  /** When all blocks so far are proven. L1 takes blocks in order, so no later one is needed before then. */
  #earlier = 0

  constructor(provers: ReadonlyArray<ProverAvailability>, rendezvous: Rendezvous, grace: number) {
    this.provers = provers
    this.fastest = Math.min(...provers.map(({ pace }) => pace))
    this.#rendezvous = rendezvous
    this.#grace = grace
  }

  /**
   * Gives the next task to a prover, and books its worker. Undefined if the task stays with those that have begun it.
   */
  assignNext(job: Job): Bid | undefined {
    const { atom, rest = Infinity, slack = 0 } = job
    const needed = atom.kind === "block" ? this.#earlier : 0
    const isContested = rest > Math.max(needed, slack) && isMuchLater(rest, this.fastest * job.size, this.#grace)
    const bids = isContested ? this.#bids(job).filter(({ ends }) => isMuchLater(rest, ends, this.#grace)) : []
    const inTime = bids.length === 0 ? [] : this.#inTime(bids, needed, slack)
    const chosen = inTime.length === 0 ? undefined : this.#rendezvous.choose(atom, inTime, ({ workers }) => workers)
    if (atom.kind === "block") this.#earlier = Math.max(this.#earlier, chosen?.ends ?? rest)
    if (chosen === undefined) return undefined
    const { pace, waits } = chosen.workers
    waits[0]! += pace * job.size
    if (waits.length > 1) waits.sort((a, b) => a - b)
    return chosen
  }

  /**
   * Returns when each willing prover would begin and finish a task.
   * An update waits for each of its merges, so they go to provers of known pace, unless those fail to begin.
   */
  #bids({ atom, delayOf, isLeftBy, rest, size }: Job): ReadonlyArray<Bid> {
    const isNewMerge = atom.kind === "merge" && rest === undefined && delayOf === undefined
    const willing = this.provers.filter(({ prover, waits }, i) => i === 0 || waits[0] === 0 || !isLeftBy?.(prover))
    const timed = isNewMerge ? willing.filter(({ isTimed }) => isTimed) : []
    return (timed.length > 0 ? timed : willing).map((workers) => {
      const begins = workers.waits[0]! + (delayOf?.(workers.prover) ?? 0)
      return { workers, begins, ends: begins + workers.pace * size }
    })
  }

  /**
   * Those that finish as soon as the first, and those that begin as soon and are its near equals, or finish before the
   * task is needed.
   */
  #inTime(bids: ReadonlyArray<Bid>, needed: number, slack: number): ReadonlyArray<Bid> {
    const first = bids.reduce((best, bid) => bid.ends < best.ends ? bid : best)
    const margin = sameTime * (first.ends - first.begins) + this.#grace / 2
    return bids.filter(({ begins, ends, workers }) => {
      if (ends <= first.ends + margin) return true
      const canWait = ends <= needed || (workers.isTimed === true && ends <= slack)
      return begins <= first.begins + margin && (workers.pace <= similarSpeedRatio * first.workers.pace || canWait)
    })
  }
}
