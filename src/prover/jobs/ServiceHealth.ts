/**
 * Distinguishes an outage of the proving service from a job that the service cannot prove, and raises the alarm for
 * both. A prover answers `unavailable` in either case. Times are uptimes in milliseconds.
 *
 * A refusal counts against a job only if the service was up: it has proven an order that was placed after the job's
 * first refusal, and has refused no new job since. So an outage of any length quarantines nothing.
 *
 * Example: the service refuses block 5, and proves block 6. Five more refusals quarantine block 5. If the service also
 * refuses block 7, nothing counts until its next proof.
 *
 * During an outage, the host retries every minute. The service counts as down once it has refused several jobs for 30
 * seconds.
 */
import { Duration, Effect } from "effect"
import { timesOf } from "../../domain/Condition.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import { type FailedAttempt, recursWithin } from "./HostHealth.ts"
import type { JobSpec } from "./Jobs.ts"
import { maxFailures } from "./Quarantine.ts"
import { Streaks } from "./Streaks.ts"

/** Returns the name under which the proving service's alarm for a job id or a kind of job is tracked. */
const sourceFor = (work: string): string => `the proving service, for ${work}`

export interface Refused {
  /** The job's consecutive refusals on this host. */
  readonly refusals: number
  readonly isJobAtFault: boolean
  /** Whether the service has refused several jobs of this kind, for long enough to raise an alarm. */
  readonly isDown: boolean
}

export class ServiceHealth {
  readonly #refusals = new Streaks()
  readonly #refusalsWhileUp = new Streaks()
  readonly #refusalsOfKind = new Streaks()
  /** The start of the newest job that has succeeded without a refusal. */
  #upAt = -Infinity
  #isUp = false

  /**
   * Records a refusal, and says whether the job or the service is at fault. Raises `ProofServiceFailing`, or clears it
   * if the job is at fault.
   */
  readonly refused = Effect.fnUntraced(function*(
    this: ServiceHealth,
    attempt: FailedAttempt,
    reason: string
  ): Effect.fn.Return<Refused> {
    const { ended, spec: { id, kind, subject } } = attempt
    const { count, since } = this.#refusals.extend(id, ended)
    if (count === 1) this.#isUp = false
    const counts = this.#isUp && since <= this.#upAt
    const isJobAtFault = counts && this.#refusalsWhileUp.extend(id, ended).count >= maxFailures

    const failing = { _tag: "ProofServiceFailing", reason } as const
    const sample = { isSample: true, expires: recursWithin(attempt) }
    // A quarantined job has its own alarm.
    yield* observeIfWatched(sourceFor(id), isJobAtFault ? undefined : { ...failing, ...counts && { subject } }, sample)
    // Peers may overtake every job before its second attempt, so each kind of proof is watched, too.
    yield* observeIfWatched(sourceFor(kind), isJobAtFault ? undefined : failing, sample)
    const ofKind = this.#refusalsOfKind.extend(kind, ended)
    const hasLasted = ended - ofKind.since >= Duration.toMillis(timesOf(failing).after)
    return { refusals: count, isJobAtFault, isDown: hasLasted && ofKind.count > count }
  })

  /** Records that the service has proven a job, and clears the refusals and alarms of that job and its kind. */
  readonly succeeded = Effect.fnUntraced(function*(this: ServiceHealth, { id, kind }: JobSpec, began: number) {
    // A job that succeeds after a refusal shows an outage, which may return.
    if (this.#refusals.of(id) === undefined) this.#upAt = Math.max(this.#upAt, began)
    this.#isUp = true
    this.#refusalsOfKind.end(kind)
    yield* this.forget(id)
    yield* observeIfWatched(sourceFor(kind), undefined)
  })

  /** Forgets a job that is no longer needed. */
  readonly forget = Effect.fnUntraced(function*(this: ServiceHealth, job: string) {
    this.#refusals.end(job)
    this.#refusalsWhileUp.end(job)
    yield* observeIfWatched(sourceFor(job), undefined)
  })
}
