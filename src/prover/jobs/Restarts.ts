/**
 * Restarts the programs of a proof system that has had nothing but failures for a while.
 *
 * A program that stays running can be broken without saying so: it calls every witness invalid, or makes proofs that
 * its verifier refuses. It also outlives the repair, because it does not notice that its files were replaced.
 */
import { Effect } from "effect"
import { uptime } from "../../platform/time/Uptime.ts"
import type { ProofSystem, ProvingFailed } from "../../proofs/ProofSystem.ts"
import type { JobSpec, OutputInvalid } from "./Jobs.ts"
import { proofSystemOf } from "./ProofJobs.ts"

/** In milliseconds. A start may take minutes, so a few quick failures do not justify one. */
const patience = 2 * 60_000

export class Restarts {
  /** For each system, the uptime of its first failure since its last success or restart. */
  readonly #failingSince = new Map<string, number>()

  /** Notes how an attempt ends. */
  watch<E extends ProvingFailed | OutputInvalid>({ requires }: JobSpec, attempt: Effect.Effect<void, E>): Effect.Effect<void, E> {
    const key = requires.proofSystem
    return attempt.pipe(
      Effect.tap(() => Effect.sync(() => this.#failingSince.delete(key))),
      Effect.tapError((error) =>
        Effect.map(uptime, (now) => {
          const isByLedger = "byLedger" in error && error.byLedger === true
          if (!isByLedger && !this.#failingSince.has(key)) this.#failingSince.set(key, now)
        })
      )
    )
  }

  /** Call it right before an attempt. A program that was started earlier may be from before the repair. */
  readonly restartIfFailing = Effect.fnUntraced(function*(this: Restarts, system: ProofSystem["Service"]) {
    const since = this.#failingSince.get(proofSystemOf(system))
    if (system.restart === undefined || since === undefined || (yield* uptime) - since < patience) return
    this.#failingSince.delete(proofSystemOf(system))
    yield* Effect.andThen(system.restart("prover"), system.restart("verifier"))
  })
}
