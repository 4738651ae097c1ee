/**
 * Verifies stored proofs again, and deletes the invalid ones.
 *
 * Every proof is verified before it is stored. But the verifier is a program, and its build may have been wrong, or
 * the disk may have damaged a file since. One such proof would stop the chain: the planner sees that its block is
 * proven, and every update that contains it fails.
 *
 * The invariant: this node deletes a proof only when its own verifier calls the proof invalid. A failed merge or a
 * refusal by L1 is a reason to ask the verifier again, and no more. A verifier that gives no answer deletes nothing.
 *
 * Example: a wrong build proves blocks 3 to 6, and L1 refuses the update to block 3. Each review finds nothing, as
 * long as that build verifies. The operator installs the right one. The next review restarts the verifier, which now
 * refuses block 3. That starts a sweep, which finds blocks 4 to 6. The store tells the planner, which proves all four.
 *
 * A review runs when the node starts, when L1 refuses an update, and when a merge fails. The final proof can usually be
 * verified only on L1, so the settler makes it again once L1 has kept refusing it for as long as making it lasted.
 */
import { Data, Effect, Latch } from "effect"
import type { BlockNumber } from "../../../domain/Amount.ts"
import type { Address } from "../../../domain/Hash.ts"
import type { AncestryProof, Proof, ProofSystemId } from "../../../domain/Proof.ts"
import { describeError } from "../../../platform/errors/InnermostReason.ts"
import { pauseAfter, retryForever } from "../../../platform/telemetry/Retry.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import type { ProofInvalid, ProofSystem } from "../../../proofs/ProofSystem.ts"
import { dismissJobs } from "../../jobs/BlockJobs.ts"
import type { Jobs } from "../../jobs/Jobs.ts"
import { blockJobId, proofSystemOf } from "../../jobs/ProofJobs.ts"
import type { Store } from "../../store/Store.ts"
import { rangeText } from "../../../domain/BatchWords.ts"
import { currentBlockNoun } from "../../../platform/telemetry/Speaker.ts"

type System = ProofSystem["Service"]

export interface ReviewParts {
  readonly jobs: Jobs["Service"]
  readonly store: Store["Service"]
  readonly systems: ReadonlyArray<System>
  readonly account: Address
}

/** The minimum time between two restarts of a verifier. It grows while nothing is settled. */
const restartPause = { first: "10 seconds", longest: "2 minutes" } as const

const sweepPause = { first: "5 seconds", longest: "2 minutes" } as const

class NoVerdict extends Data.TaggedError("NoVerdict")<{ readonly message: string }> {}

/** Verifies a proof, and returns why it is refused, or undefined if it is valid. */
const objectionTo = (
  subject: string,
  verify: Effect.Effect<void, ProofInvalid>
): Effect.Effect<string | undefined, NoVerdict> =>
  verify.pipe(
    Effect.match({ onSuccess: () => undefined, onFailure: ({ reason }) => reason }),
    Effect.catchDefect((defect) => {
      return Effect.fail(new NoVerdict({ message: `the verifier fails at ${subject}: ${describeError(defect)}` }))
    })
  )

/** Whether the first proof's block range lies within the second proof's. */
const isWithin = ({ statement: inner }: Proof, { statement: outer }: Proof): boolean =>
  inner.from.number >= outer.from.number && inner.to.number <= outer.to.number

export class ProofReview {
  readonly #parts: ReviewParts
  readonly #sweepIsDue = Latch.makeUnsafe(false)
  readonly #restarts = new Map<ProofSystemId, { readonly count: number; readonly at: number }>()
  #tip: BlockNumber | undefined

  constructor(parts: ReviewParts) {
    this.#parts = parts
  }

  /**
   * Records the last settled block. The first call starts a sweep, because another build may have stored the proofs
   * beyond it.
   */
  onSettled(tip: BlockNumber): void {
    if (this.#tip === undefined) this.#sweepIsDue.openUnsafe()
    if (tip !== this.#tip) this.#restarts.clear()
    this.#tip = tip
  }

  /** Verifies all stored proofs beyond the tip whenever that is due. */
  sweepForever(): Effect.Effect<never> {
    const sweep = retryForever(this.#sweep(), { what: "verify its stored proofs", pause: sweepPause })
    return Effect.forever(Effect.all([this.#sweepIsDue.await, this.#sweepIsDue.close, sweep]))
  }

  /**
   * Verifies again the proofs from which a failed step was built, and deletes the invalid ones. Returns whether there
   * was one.
   */
  readonly doubt = Effect.fnUntraced(
    function*(this: ProofReview, system: System, proofs: ReadonlyArray<Proof>, ancestry?: AncestryProof) {
      yield* this.#restartVerifier(system)
      const invalid = yield* Effect.filter(proofs, (proof) => this.#dropIfInvalid(system, proof))
      for (const whole of invalid) {
        // Proofs that are put together without work are stored only as their parts.
        const stored = yield* this.#parts.store.proofsBeyond(whole.statement.from.number, system.id)
        for (const part of stored) if (isWithin(part, whole)) yield* this.#dropIfInvalid(system, part)
      }
      if (invalid.length > 0 && this.#tip !== undefined) yield* this.#sweepIsDue.open
      return (ancestry !== undefined && (yield* this.#dropAncestryIfInvalid(system, ancestry))) || invalid.length > 0
    },
    Effect.catchTag(
      "NoVerdict",
      ({ message }) => Effect.as(Effect.logWarning(`stored proofs could not be verified again: ${message}`), false)
    )
  )

  /** Restarts a proof system's verifier, unless it has no restart or the backoff since the last one has not passed. */
  readonly #restartVerifier = Effect.fnUntraced(function*(this: ProofReview, { id, restart }: System) {
    const now = yield* uptime
    const last = this.#restarts.get(id)
    if (restart === undefined || (last !== undefined && now - last.at < pauseAfter(restartPause, last.count))) return
    this.#restarts.set(id, { count: (last?.count ?? 0) + 1, at: now })
    yield* restart("verifier")
  })

  /** Verifies all unsettled proofs. A verifier's crash at one proof does not stop the others. */
  readonly #sweep = Effect.fnUntraced(function*(this: ProofReview) {
    let failure: NoVerdict | undefined
    for (const system of this.#parts.systems) {
      for (const proof of yield* this.#parts.store.proofsBeyond(this.#tip!, system.id)) {
        yield* Effect.catch(this.#dropIfInvalid(system, proof), (error) => Effect.succeed(failure = error))
      }
    }
    if (failure !== undefined) return yield* failure
  })

  /** Verifies a stored proof. If it is invalid, deletes it, dismisses the related jobs, and returns true. */
  readonly #dropIfInvalid = Effect.fnUntraced(function*(this: ProofReview, system: System, proof: Proof) {
    const { account, jobs, store } = this.#parts
    const { from, leaves, to } = proof.statement
    const blocks = rangeText({ from: from.number, to: to.number }, yield* currentBlockNoun)
    const objection = yield* objectionTo(`a proof of ${blocks}`, system.verify(proof))
    if (objection === undefined) return false
    const ownJob = leaves.length === 1 && leaves[0].prover === account ? blockJobId(to, account, system.id) : undefined
    // The planner's next request must not find the job that made the proof, nor one that is built on the proof.
    const dismiss = dismissJobs(
      jobs,
      { first: from.number + 1, last: to.number },
      ({ id, kind, requires, state }) =>
        kind === "block"
          ? id === ownJob && state === "done"
          : kind !== "ancestry" && requires.proofSystem === proofSystemOf(system),
      `a proof of ${blocks} is not valid`
    )
    const warn = Effect.logWarning(`a stored proof of ${blocks} is not valid, and is deleted: ${objection}`)
    const drop = Effect.flatMap(store.dropProofs([proof.id]), (count) => count > 0 ? warn : Effect.void)
    yield* Effect.uninterruptible(Effect.andThen(dismiss, drop))
    return true
  })

  readonly #dropAncestryIfInvalid = Effect.fnUntraced(
    function*(this: ProofReview, system: System, proof: AncestryProof) {
      const objection = yield* objectionTo("an ancestry proof", system.verifyAncestry(proof))
      if (objection === undefined) return false
      const count = yield* this.#parts.store.dropAncestry(proof.end, proof.checkpointBlock)
      if (count > 0) yield* Effect.logWarning(`a stored ancestry proof is not valid, and is deleted: ${objection}`)
      return true
    }
  )
}
