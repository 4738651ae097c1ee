/**
 * Restarts the programs of a proof system that has had nothing but failures for a while.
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
import type { JobId, JobSpec, OutputInvalid } from "./Jobs.ts"
import { proofSystemOf } from "./ProofJobs.ts"

/** In milliseconds. A start may take minutes, so a few quick failures do not justify one. */
const patience = 2 * 60_000

interface Streak {
  readonly since: number
  readonly count: number
}

const extend = (streaks: Map<string, Streak>, key: string, now: number): void => {
  const { count, since } = streaks.get(key) ?? { since: now, count: 0 }
  streaks.set(key, { since, count: count + 1 })
}

/** A host gives up on its programs after so many failures in a row, or repeated jobs, even if the next job is new. */
const tolerated = 3

/** The number of finished jobs to remember. */
const remembered = 256

export class Restarts {
  /** For each system, its failures since its last success or restart, and the uptime of the first one. */
  readonly #failing = new Map<string, Streak>()
  /** The same for repeated jobs. Only a restart ends such a streak, because each of those jobs succeeds here. */
  readonly #repeating = new Map<string, Streak>()
  readonly #finished = new Set<JobId>()

  /** Notes how an attempt ends. */
  watch<E extends ProvingFailed | OutputInvalid>({ id, requires }: JobSpec, attempt: Effect.Effect<void, E>): Effect.Effect<void, E> {
    const key = requires.proofSystem
    return attempt.pipe(
      Effect.tap(() => Effect.map(uptime, (now) => this.#noteSuccess(id, key, now))),
      Effect.tapError((error) =>
        Effect.map(uptime, (now) => {
          const isByOthers = error._tag === "ProvingFailed" && (error.byLedger === true || error.byService === true)
          if (!isByOthers) extend(this.#failing, key, now)
        })
      )
    )
  }

  /** Call it right before an attempt. A program that was started earlier may be from before the repair. */
  readonly restartIfFailing = Effect.fnUntraced(function*(this: Restarts, system: ProofSystem["Service"], attempt: number) {
    const [key, now] = [proofSystemOf(system), yield* uptime]
    const hasLasted = (streak: Streak | undefined, count: number) => streak !== undefined && streak.count >= count && now - streak.since >= patience
    // Peers may overtake every job before its second attempt. One invalid block says nothing about the next, though.
    const isFailing = hasLasted(this.#failing.get(key), attempt > 1 ? 1 : tolerated)
    if (system.restart === undefined || !(isFailing || hasLasted(this.#repeating.get(key), tolerated))) return
    this.#failing.delete(key)
    this.#repeating.delete(key)
    yield* Effect.andThen(system.restart("prover"), system.restart("verifier"))
  })

  #noteSuccess(job: JobId, key: string, now: number): void {
    this.#failing.delete(key)
    if (this.#finished.has(job)) extend(this.#repeating, key, now)
    this.#finished.add(job)
    if (this.#finished.size > remembered) this.#finished.delete(this.#finished.values().next().value!)
  }
}
