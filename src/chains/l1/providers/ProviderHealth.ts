/**
 * The failures of one provider, by kind of request. All times are milliseconds of monotonic time.
 */
import { pauseAfter } from "../../../platform/telemetry/Retry.ts"
import type { Failure } from "./Replies.ts"

interface Fault extends Failure {
  readonly since: number
  readonly last: number
  /** Attempts that failed in a row. Those that fail during one back-off count once. */
  readonly attempts: number
  readonly retryAt: number
  /** Whether sound providers do this, too: they prune old blocks, and limit ranges. */
  readonly isOrdinary: boolean
}

interface FailureNote {
  readonly now: number
  readonly isOrdinary?: boolean
  /** For a request that timed out, how long it was waited for. */
  readonly waited?: number
}

const backOff = { first: "1 second", longest: "5 minutes" } as const

/** A request that times out holds up its caller, so such a provider is tried less often. */
const shortestBackOffAfterTimeout = 30_000

/** A fault is dropped if no such request has failed for this long. */
const forgottenAfter = 15 * 60_000

export class Health {
  readonly #faults = new Map<string, Fault>()

  /** Records a failed request, and starts or extends the backoff for its kind. */
  fail(kind: string, failure: Failure, { isOrdinary = false, now, waited = 0 }: FailureNote): void {
    const before = this.#faults.get(kind)
    const known = before !== undefined && now - before.last < forgottenAfter ? before : undefined
    const isBackingOff = known !== undefined && now < known.retryAt
    const attempts = (known?.attempts ?? 0) + (isBackingOff ? 0 : 1)
    const pause = Math.max(pauseAfter(backOff, attempts), waited > 0 ? shortestBackOffAfterTimeout : 0)
    const retryAt = isBackingOff ? known.retryAt : now + pause
    this.#faults.set(kind, {
      ...failure,
      since: known?.since ?? now - waited,
      last: now,
      attempts,
      retryAt,
      isOrdinary
    })
  }

  /** Clears the recorded fault and the backoff of this kind of request. */
  succeed(kind: string): void {
    this.#faults.delete(kind)
  }

  /** The last failure of this kind of request, unless one has succeeded since. */
  faultOf(kind: string): Failure | undefined {
    return this.#faults.get(kind)
  }

  /** Whether this kind of request is still in its backoff after a failure. */
  backsOff(kind: string, now: number): boolean {
    return now < (this.#faults.get(kind)?.retryAt ?? now)
  }

  /**
   * Returns for how many milliseconds the provider has failed in one of these kinds of request, or in any. A fault ends
   * with its last backoff.
   */
  failingFor(now: number, kinds?: ReadonlyArray<string>): number {
    const faults = this.#unusual(now).filter((fault) => kinds?.some((kind) => this.#faults.get(kind) === fault) ?? true)
    return Math.max(0, ...faults.map(({ retryAt, since }) => Math.min(now, retryAt) - since))
  }

  /** Returns the faults of the last 15 minutes, except ordinary ones such as pruned blocks and range limits. */
  #unusual(now: number): ReadonlyArray<Fault> {
    return [...this.#faults.values()].filter(({ isOrdinary, last }) => !isOrdinary && now - last < forgottenAfter)
  }
}
