/**
 * Submits a job and waits for its output.
 *
 * A failure does not tell whether the input, the prover or the host is at fault, and any of them may recover. So the
 * pool never repeats a stored job blindly. After a failure it builds the job again from its sources, and a job that has
 * changed replaces the stored one. A quarantined job that has not changed gets one more attempt every few minutes.
 *
 * Only a caller's request does any of this. So a job that no caller needs, for instance because a peer has proven its
 * block, stays in quarantine and costs nothing.
 *
 * The node asks for a witness again within two minutes of a job's failure, and prefers another server.
 */
import { Context, Duration, Effect, Option, Result } from "effect"
import { uptime } from "../../../platform/time/Uptime.ts"
import { ProvingFailed } from "../../../proofs/ProofSystem.ts"
import type { Attempt, Job, JobId, Jobs, JobSpec, Outcome, OutputCheck } from "../../jobs/Jobs.ts"
import type { PurchaseBook } from "../../store/Purchases.ts"
import { type ProofFailure, Quarantined } from "./ProofFailure.ts"

/** Builds a job from its sources. After a failure, it trusts nothing that it has read or verified before. */
export type BuildJob = (hasFailed: boolean) => Effect.Effect<JobSpec, ProofFailure>

/** What each proof of the running request earns, in wei. A node that buys its proofs pays no more for one (OC-8). */
export const Worth = Context.Reference<bigint>("lignum/Worth", { defaultValue: () => 0n })

/**
 * How often the attempts of an unfinished job are polled, until its first failure and afterwards. One wrong witness
 * thus costs little time, and a job that always fails is not built again and again.
 */
const attemptPollInterval = { atFirst: Duration.seconds(10), later: Duration.minutes(1) }

/** The time in quarantine before the next attempt, in milliseconds. */
const quarantineTime = 3 * 60_000

/** How long a quarantined job is tracked without a request, in milliseconds. */
const remembered = 7 * 24 * 3_600_000

const isFailure = ({ outcome }: Attempt): boolean => outcome === "failed" || outcome === "lost"
/** Counts a job's failed and lost attempts. */
const failuresOf = ({ attempts }: Job): number => attempts.filter(isFailure).length

export class JobRequests {
  readonly #jobs: Jobs["Service"]
  readonly #check: OutputCheck["Service"]
  readonly #purchases: PurchaseBook | undefined
  readonly #awaited = new Set<JobId>()
  /** The uptime at which a request first found each job in quarantine, after the job's last attempt. */
  readonly #quarantined = new Map<JobId, number>()

  constructor(jobs: Jobs["Service"], check: OutputCheck["Service"], purchases?: PurchaseBook) {
    this.#purchases = purchases
    this.#jobs = jobs
    this.#check = check
  }

  /** Whether a caller waits for the job. */
  isAwaited(job: JobId): boolean {
    return this.#awaited.has(job)
  }

  /** Waits for a job's output and verifies it, because another host or another build may have written it (OC-1). */
  readonly outputOf = Effect.fnUntraced(function*(
    this: JobRequests,
    job: JobId,
    build: BuildJob
  ): Effect.fn.Return<Uint8Array, ProofFailure> {
    const since = this.#quarantined.get(job)
    // An earlier request may have replaced the quarantined job, and then have been interrupted.
    const stored = since === undefined ? Option.none() : yield* this.#jobs.get(job)
    const spec = yield* build(Option.exists(stored, ({ state }) => state !== "running"))
    const again = (reason: string) => new ProvingFailed({ subject: spec.subject, reason, retry: true })
    yield* this.#purchases?.allow(job, yield* Worth) ?? Effect.void
    yield* this.#jobs.submit([spec])
    if (since !== undefined && (yield* uptime) - since >= quarantineTime) {
      this.#quarantined.delete(job)
      yield* this.#jobs.retryOnce(job)
    }
    const outcome = yield* this.#outcomeOf(job, build)
    if (outcome._tag === "Quarantined") {
      this.#noteQuarantine(job, yield* uptime)
      return yield* new Quarantined({ job, attempts: outcome.attempts, reason: outcome.reason })
    }
    this.#quarantined.delete(job)
    if (outcome._tag === "Cancelled") return yield* again(`it was cancelled: ${outcome.reason}`)
    const refusal = yield* this.#whyRefused(spec, outcome.output)
    return refusal === undefined ? outcome.output : yield* again(refusal)
  })

  /**
   * Verifies a job's output, and returns why it is refused. An invalid output deletes the job. The reason includes the
   * job's host, because that host has seen no fault.
   */
  readonly #whyRefused = Effect.fnUntraced(function*(this: JobRequests, spec: JobSpec, output: Uint8Array) {
    const checked = yield* Effect.result(this.#check(spec, output))
    if (Result.isSuccess(checked)) return undefined
    const { noVerdict, reason } = checked.failure
    if (noVerdict) return `the verifier gives no verdict on its proof: ${reason}`
    const host = Option.getOrUndefined(yield* this.#jobs.get(spec.id))?.attempts.at(-1)?.host
    yield* this.#jobs.forget([spec.id])
    return `the result of the host ${host} is not valid: ${reason}`
  })

  /** Records when a job was first found in quarantine, and deletes such records that are older than a week. */
  #noteQuarantine(job: JobId, now: number): void {
    for (const [other, since] of this.#quarantined) if (now - since > remembered) this.#quarantined.delete(other)
    this.#quarantined.getOrInsert(job, now)
  }

  /**
   * Waits for a job's outcome, and rebuilds the job after each failure meanwhile. A deleted job counts as cancelled.
   */
  #outcomeOf(job: JobId, build: BuildJob): Effect.Effect<Outcome, ProofFailure> {
    const deleted: Outcome = { _tag: "Cancelled", reason: "its job was deleted" }
    const outcome = Effect.orElseSucceed(this.#jobs.outcome(job), () => deleted)
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#awaited.add(job)),
      () => Effect.raceFirst(outcome, this.#rebuildAfterFailures(job, build)),
      () => Effect.sync(() => this.#awaited.delete(job))
    )
  }

  /**
   * Builds a job again after each new failure. A prover may crash on a wrong input without calling it invalid, and such
   * a job takes long to reach quarantine. Only failures of the current input count: an older one would replace a
   * correct witness while it is being proven.
   */
  readonly #rebuildAfterFailures = Effect.fnUntraced(function*(
    this: JobRequests,
    job: JobId,
    build: BuildJob
  ): Effect.fn.Return<never, ProofFailure> {
    const failures = Effect.map(this.#jobs.get(job), Option.match({ onNone: () => 0, onSome: failuresOf }))
    for (let interval = attemptPollInterval.atFirst;; interval = attemptPollInterval.later) {
      const before = yield* failures
      do yield* Effect.sleep(interval)
      while ((yield* failures) <= before)
      yield* this.#jobs.submit([yield* build(true)])
    }
  })
}
