/**
 * Decides what is made again when L1 refuses a proof.
 *
 * L1's answer comes through a provider. A provider that lies, or that allows too little gas, gives the same answer as a
 * wrong proof. So a refusal deletes no proof of a block, merge or ancestry: it only starts a review by the node's own
 * verifier.
 *
 * The final proof is the exception, because for most proof systems only L1 can verify it. It is made again once the
 * refusals have lasted as long as it took to make, so that a provider's fault does not waste it at once. The wait is at
 * least a backoff that doubles with each new proof that L1 refuses, and at most five minutes.
 */
import { Effect, Option, Semaphore } from "effect"
import { type L1, systemIdOf } from "../../../chains/l1/L1.ts"
import type { AncestryProof, Proof } from "../../../domain/Proof.ts"
import { pauseAfter } from "../../../platform/telemetry/Retry.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import type { JobId } from "../../jobs/Jobs.ts"
import { submissionJobId } from "../../jobs/ProofJobs.ts"
import type { ProofReview, ReviewParts } from "./ProofReview.ts"

/** The proofs from which the refused one was made. */
export interface Refusal {
  readonly pieces: ReadonlyArray<Proof>
  readonly proof: Proof
  readonly ancestry?: AncestryProof
}

/**
 * The minimum time that refusals must last before a proof is made again, in milliseconds. `longest` also caps the wait
 * for a slow proof.
 */
const refusalBackoff = { first: 5_000, longest: 5 * 60_000 } as const

/** After so many milliseconds without a refusal, the next one counts as the first. */
const remembered = 6 * 3_600_000

interface Refused {
  /** When L1 first refused the job's current output. Undefined after that output was deleted. */
  since: number | undefined
  last: number
  /** The number of outputs that L1 has refused, including the current one. */
  outputs: number
}

export class Refusals {
  readonly #parts: ReviewParts
  readonly #review: ProofReview
  readonly #l1: L1["Service"]
  readonly #jobs = new Map<JobId, Refused>()
  readonly #oneAtATime = Semaphore.makeUnsafe(1)

  constructor(parts: ReviewParts, review: ProofReview, l1: L1["Service"]) {
    this.#parts = parts
    this.#review = review
    this.#l1 = l1
  }

  /**
   * Handles a refusal. It is ignored while an earlier one is being examined, because the settler will report it again.
   */
  hear(refusal: Refusal): Effect.Effect<unknown> {
    return this.#oneAtATime.withPermitsIfAvailable(1)(this.#examine(refusal))
  }

  /**
   * Verifies the parts of a proof that L1 refused. If they are valid, the refusals last, and L1 accepts the system's
   * keys, restarts the prover and deletes the final proof's job, so that the proof is made again.
   */
  readonly #examine = Effect.fnUntraced(function*(this: Refusals, { ancestry, pieces, proof }: Refusal) {
    const { account, jobs, systems } = this.#parts
    const system = systems.find(({ id }) => id === proof.system)
    if (system === undefined) return
    const proofs = [...pieces.filter(({ id }) => id !== proof.id), proof]
    if (yield* this.#review.doubt(system, proofs, ancestry)) return

    const job = submissionJobId({ submitter: account, proof, ancestry })
    const stored = Option.getOrUndefined(yield* jobs.get(job))
    if (stored?.state !== "done") return
    const { endedAt = null, startedAt = 0 } = stored.attempts.at(-1) ?? {}
    if (!this.#hasLasted(job, (endedAt ?? startedAt) - startedAt, yield* uptime)) return
    // L1 refuses every proof of other keys, and would refuse a new one.
    const takesProofs = this.#l1.takesProofs(systemIdOf(this.#l1, system.id), system.verifyingKeys)
    if (!(yield* Effect.orElseSucceed(takesProofs, () => false))) return
    yield* Effect.logWarning(`L1 keeps refusing ${stored.subject}, so it is made again`)
    yield* system.restart?.("prover") ?? Effect.void
    yield* jobs.forget([job])
  })

  /**
   * Records a refusal, and returns whether refusals have lasted long enough to make the proof again.
   *
   * @param cost the milliseconds that it took to make the job's output
   */
  #hasLasted(job: JobId, cost: number, now: number): boolean {
    for (const [id, { last }] of this.#jobs) if (now - last > remembered) this.#jobs.delete(id)
    const refused = this.#jobs.getOrInsertComputed(job, () => ({ since: undefined, last: now, outputs: 1 }))
    refused.last = now
    refused.since ??= now
    const wait = Math.min(Math.max(cost, pauseAfter(refusalBackoff, refused.outputs)), refusalBackoff.longest)
    if (now - refused.since < wait) return false
    refused.since = undefined
    refused.outputs++
    return true
  }
}
