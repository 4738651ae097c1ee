/**
 * Decides when an idle node times itself with a *trial*: it proves a block that another prover has begun or proven, so
 * no one waits for it. Times are in milliseconds.
 *
 * Without trials, a node that has met a hard block, or has got a better machine, would stay without work for ever:
 *
 * - In a race, a node that seems slow gets no work while the others keep up (OC-3). It tries a block that a peer has
 *   begun, so that all nodes time it if it succeeds.
 * - With led runs, a node that may not book gets none (OC-7). It tries a proven block every 12 minutes.
 *
 * A trial lasts as long as a near equal of the fastest prover would need, and at least for the bound on a leader's
 * proof. A node without any proof goes on until the block is settled.
 */
import type { Unit } from "../../BatchWords.ts"
import type { Address } from "../../Hash.ts"
import type { BlockAtom } from "../Atom.ts"
import { similarSpeedRatio } from "./EarliestFinish.ts"
import { timedEvery } from "../sharing/LeaderPace.ts"
import { explain, type Reason } from "../Strategy.ts"

/** The longest pause between two trials in a race, in proofs of the fastest prover. */
const longestPause = 128

/** A block for a trial, and the prover that has it. */
export interface TrialBlock {
  readonly atom: BlockAtom
  readonly holder: Address
}

/** What the node's place in the line of leaders asks of it. */
export interface Leading {
  /** The time in which a leader must prove a block, if the node has not shown that. */
  readonly unmetBound: (now: number) => number | undefined
  /** Whether its last own proof is too old to judge it by. */
  readonly isStale: (now: number) => boolean
  /** The blocks that others have proven, the newest first. */
  readonly blocks: () => Iterable<TrialBlock>
}

/** Why a node cannot time itself. `Hindered` has the reason for which it may not prove the newest block. */
export type Untimed =
  | { readonly _tag: "Failed" | "Outlasted"; readonly block: number }
  | { readonly _tag: "Hindered"; readonly block: number; readonly reason: Reason }

/** Says why the node cannot measure its speed: its trial block was skipped, failed, or was settled first. */
export const explainUntimed = (untimed: Untimed, unit: Unit): string => {
  const block = `${unit.one} ${untimed.block}`
  if (untimed._tag === "Hindered") return `${block} is skipped: ${explain(untimed.reason, unit)}`
  return untimed._tag === "Failed" ? `its proof of ${block} has failed` : `${block} was settled before its proof ended`
}

/** What a decision knows for a trial. */
export interface TrialFacts {
  readonly now: number
  /** The paces of this node and of the fastest prover. */
  readonly paces: () => { readonly own: number; readonly fastest: number }
  /** Blocks that peers have begun, the best first. */
  readonly begun: Iterable<TrialBlock>
  /** The reason for which the node would not prove a block, if it were its own. */
  readonly obstacle: (atom: BlockAtom) => Reason | undefined
}

export class SpeedTrials {
  readonly #leading: Leading | undefined
  /** In proofs of the fastest prover. */
  #pause = 1
  /** When the node last had any work, and when a trial last ended that had its chance. */
  #workedAt = -Infinity
  #triedAt = -Infinity
  #untimed: Untimed | undefined

  constructor(leading?: Leading) {
    this.#leading = leading
  }

  /**
   * Why this node could not measure its speed. Undefined if no trial has failed or been hindered since its last proof.
   */
  get untimed(): Untimed | undefined {
    return this.#untimed
  }

  /** The trial that an idle node begins now, if any. */
  next(facts: TrialFacts): TrialBlock | undefined {
    const { now, obstacle } = facts
    const mustQualify = this.#mustQualify(now)
    if (!mustQualify && !this.#isDueInRace(facts)) return undefined
    let hindered: Untimed | undefined
    for (const block of mustQualify ? this.#leading!.blocks() : facts.begun) {
      const reason = obstacle(block.atom)
      if (reason === undefined) return block
      hindered ??= { _tag: "Hindered", block: block.atom.to, reason }
    }
    if (mustQualify) this.#untimed = hindered ?? this.#untimed
    return undefined
  }

  /** How long a trial goes on beside a proof of its block, which the fastest prover makes in so much time. */
  longest(fastest: number, now: number): number {
    return Math.max(similarSpeedRatio * fastest, this.#leading?.unmetBound(now) ?? 0)
  }

  /** Records that the node has work at `now`. The pause before a trial in a race counts from then. */
  worked(now: number): void {
    this.#workedAt = now
  }

  /** Records a finished proof. Any proof of a block times the node. */
  proved(wasTrial: boolean): void {
    this.#untimed = undefined
    if (wasTrial) this.#pause = 1
  }

  /**
   * Records that the planner has stopped a trial. One that has outlasted the bound has its answer, so the next one
   * waits.
   */
  stopped(block: number, lasted: number, isTimed: boolean, now: number): void {
    this.#lengthenPause()
    if (lasted <= (this.#leading?.unmetBound(now) ?? Infinity)) return
    this.#triedAt = now
    if (!isTimed) this.#untimed = { _tag: "Outlasted", block }
  }

  /** Records that a trial has ended without a proof. Its time is that of the planner's last decision. */
  failed(block: number): void {
    this.#lengthenPause()
    this.#triedAt = this.#workedAt
    this.#untimed = { _tag: "Failed", block }
  }

  /** Doubles the backoff between two trials in a race, up to `longestPause`. */
  #lengthenPause(): void {
    this.#pause = Math.min(2 * this.#pause, longestPause)
  }

  /** Whether a trial is due because the node has not shown a leader's speed, and has no recent proof or trial. */
  #mustQualify(now: number): boolean {
    const leading = this.#leading
    return leading?.unmetBound(now) !== undefined && leading.isStale(now) && now >= this.#triedAt + timedEvery
  }

  /** Whether the node seems much slower than the fastest prover, and has been idle for the whole backoff. */
  #isDueInRace({ now, paces }: TrialFacts): boolean {
    const { fastest, own } = paces()
    return own > similarSpeedRatio * fastest && now >= this.#workedAt + this.#pause * fastest
  }
}
