/**
 * Restarts the programs of a proof system that keeps failing at one job, or at one class of jobs.
 *
 * A program that stays running can be broken without saying so: it calls every witness invalid, or makes proofs that
 * its verifier refuses. It also outlives the repair, because it does not notice that its files were replaced.
 *
 * A host whose prover and verifier are both wrong sees no failure at all. Another host refuses its proofs, and deletes
 * their jobs. So a job that this host has finished, and gets again, counts against its programs, too.
 */
import { Effect } from "effect"
import { uptime } from "../../platform/time/Uptime.ts"
import type { ProofSystem, ProvingFailed } from "../../proofs/ProofSystem.ts"
import type { JobHandedOver } from "./HostOutages.ts"
import type { JobId, JobSpec, Lease, OutputInvalid } from "./Jobs.ts"
import { classOf } from "./JobTimes.ts"
import { type Streak, Streaks } from "./Streaks.ts"

/**
 * For how many milliseconds a program must fail before it is restarted. A start may take minutes, so a few quick
 * failures do not justify one.
 */
const restartAfterMs = 2 * 60_000

/** After how many failures in a row, or repeated jobs, a host restarts its programs, even if the next job is new. */
const tolerated = 3

/** The number of finished jobs to remember. */
const remembered = 256

/** What one proof system's programs have done since their last restart. */
interface History {
  /** Failures by job, and by class of jobs. */
  readonly failing: Streaks
  /** Repeated jobs. Only a restart ends such a streak, because each of those jobs succeeds here. */
  readonly repeating: Streaks
}

export class Restarts {
  readonly #histories = new Map<string, History>()
  readonly #finished = new Set<JobId>()
  #retriedAt = -Infinity

  /**
   * Records that the operator has asked for a retry, so that a program that has failed restarts before its next
   * attempt.
   */
  readonly hearRetry: Effect.Effect<void> = Effect.map(uptime, (now) => void (this.#retriedAt = now))

  /**
   * Runs an attempt, and records whether it succeeded or failed. A hand-over, and a failure of the ledger or of the
   * proving service, are not recorded.
   */
  watch<E extends ProvingFailed | OutputInvalid | JobHandedOver>(
    spec: JobSpec,
    attempt: Effect.Effect<void, E>
  ): Effect.Effect<void, E> {
    return attempt.pipe(
      Effect.tap(() => Effect.map(uptime, (now) => this.#noteSuccess(spec, now))),
      Effect.tapError((error) =>
        Effect.map(uptime, (now) => {
          if (error._tag === "JobHandedOver") return
          if (error._tag === "ProvingFailed" && (error.byLedger === true || error.byService === true)) return
          for (const key of [spec.id, classOf(spec)]) this.#historyOf(spec).failing.extend(key, now)
        })
      )
    )
  }

  /**
   * Restarts a system's prover and verifier if they keep failing. Call it right before an attempt, because a program
   * that was started earlier may be from before a repair.
   */
  readonly restartIfFailing = Effect.fnUntraced(
    function*(this: Restarts, system: ProofSystem["Service"], lease: Lease) {
      if (system.restart === undefined || !this.#isFailing(lease, yield* uptime)) return
      this.#histories.delete(lease.spec.requires.proofSystem)
      yield* Effect.logWarning(
        `the prover of ${system.id} starts again before ${lease.spec.subject}, because it keeps failing`
      )
      yield* Effect.andThen(system.restart("prover"), system.restart("verifier"))
    }
  )

  /**
   * Whether to restart the programs: this job or its class has failed, or finished jobs have kept returning, for two
   * minutes or since before an operator's retry. It takes three returned jobs, and before a job's first attempt three
   * failures of its class.
   */
  #isFailing({ attempt, spec }: Lease, now: number): boolean {
    const { failing, repeating } = this.#historyOf(spec)
    const hasLasted = (streak: Streak | undefined, count: number): boolean =>
      streak !== undefined && streak.count >= count && streak.since <= Math.max(now - restartAfterMs, this.#retriedAt)
    // Peers may overtake every job before its second attempt. One invalid block says nothing about the next, though.
    return hasLasted(failing.of(spec.id), 1) || hasLasted(failing.of(classOf(spec)), attempt > 1 ? 1 : tolerated) ||
      hasLasted(repeating.of(classOf(spec)), tolerated)
  }

  #historyOf({ requires: { proofSystem } }: JobSpec): History {
    return this.#histories.getOrInsertComputed(proofSystem, () => ({
      failing: new Streaks(),
      repeating: new Streaks()
    }))
  }

  /** Ends the failure streaks of a job and its class. Counts a repeat if this host has finished the job before. */
  #noteSuccess(spec: JobSpec, now: number): void {
    const { failing, repeating } = this.#historyOf(spec)
    for (const key of [spec.id, classOf(spec)]) failing.end(key)
    if (this.#finished.has(spec.id)) repeating.extend(classOf(spec), now)
    this.#finished.add(spec.id)
    if (this.#finished.size > remembered) this.#finished.delete(this.#finished.values().next().value!)
  }
}
