/**
 * Keeps a node from serving stored proofs that its own verifier refuses.
 *
 * The store may have proofs of earlier keys, or of a wrong build. The prover pool deletes them soon after a start, but
 * peers ask at once, and disconnect a node for three invalid proofs. After an upgrade of the keys, all honest provers
 * would disconnect each other. So the exchange verifies each proof of an earlier process before it serves the proof.
 */
import { Effect } from "effect"
import type { ProofId } from "../../../domain/Hash.ts"
import type { Proof } from "../../../domain/Proof.ts"
import type { ProofSystem } from "../../../proofs/ProofSystem.ts"

/** The size of the cache of verdicts. It exceeds the number of proofs that peers ask for. */
const remembered = 16_384

export class ServedProofs {
  readonly #system: ProofSystem["Service"]
  readonly #isValid = new Map<ProofId, boolean>()

  constructor(system: ProofSystem["Service"]) {
    this.#system = system
  }

  /** Caches a verdict of this process, so that serving the proof costs no verification. */
  note(id: ProofId, isValid: boolean): void {
    this.#isValid.set(id, isValid)
    if (this.#isValid.size > remembered) this.#isValid.delete(this.#isValid.keys().next().value!)
  }

  /** Clears the cache. Call it when the verifier may have changed. */
  forget(): void {
    this.#isValid.clear()
  }

  /**
   * Returns the stored proofs that verify. One whose verification crashes is left out too, and verified again at the
   * next request.
   */
  validAmong(stored: ReadonlyArray<Proof>): Effect.Effect<ReadonlyArray<Proof>> {
    return Effect.filter(stored, (proof) => {
      const known = this.#isValid.get(proof.id)
      if (known !== undefined) return Effect.succeed(known)
      return Effect.isSuccess(this.#system.verify(proof)).pipe(
        Effect.tap((isValid) => Effect.sync(() => this.note(proof.id, isValid))),
        Effect.catchDefect(() => Effect.succeed(false))
      )
    })
  }
}
