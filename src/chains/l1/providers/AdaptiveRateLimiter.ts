/**
 * Keeps the requests to one provider within the provider's limit per second.
 *
 * A caller cannot do that by trying again: a step makes several requests back to back, so each new attempt uses up the
 * limit before its last request. So the single request that was refused is repeated here, and callers only wait.
 *
 * Plans count requests, credits or compute units, and do not expose their limits. So the limiter starts without any
 * delay. It widens the gap between requests after a refusal, and narrows the gap after each answer. Cheap requests
 * could keep an expensive one out for ever. So a request that is refused again gets a longer pause before it, up to a
 * whole second.
 */
import { Effect, Semaphore } from "effect"
import { uptime } from "../../../platform/time/Uptime.ts"

// All in milliseconds.
/** The longest gap between requests. After it, every limit per second has room for a request. */
const longestGap = 1_100
/** The minimum pause before each of a request's first attempts. Later attempts get the longest gap. */
const retryDelaysMs = [0, 100, 250, 500]
/**
 * Returns the gap between requests after a refusal: a quarter and 100 ms longer, up to `longestGap`. With these steps,
 * fewer than one request in ten is refused while the callers want more than the limit.
 */
const widened = (gap: number): number => Math.min(1.25 * gap + 100, longestGap)
/** Returns the gap between requests after an answer: 2% shorter, or 0 if it was below 10 ms. */
const narrowed = (gap: number): number => gap < 10 ? 0 : 0.98 * gap
/** Refusals within this time have one cause, and widen the gap once. */
const sameOverflow = 500
/** With a wider gap, a caller is better served by another provider. */
const slowGap = 250

export interface Pacing<A> {
  /** Whether the provider has refused an attempt because of its limit per second. */
  readonly isTooSoon: (outcome: A) => boolean
  /** For how many milliseconds to repeat a refused request. A spent plan can look like a limit per second. */
  readonly patience: number
}

export class AdaptiveRateLimiter {
  readonly #queue = Semaphore.makeUnsafe(1)
  #gap = 0
  #widenedAt = Number.NEGATIVE_INFINITY
  #startedAt = Number.NEGATIVE_INFINITY
  /** Since when the provider has refused every request. */
  #refusingSince: number | undefined

  /** Whether the limiter keeps more than 250 ms between requests, so that another provider should be preferred. */
  get isSlow(): boolean {
    return this.#gap > slowGap
  }

  /**
   * Runs a request once the rate limit allows it, and repeats it while the provider reports a rate limit. Returns the
   * last outcome.
   */
  run<A>(attempt: Effect.Effect<A>, { isTooSoon, patience }: Pacing<A>): Effect.Effect<A> {
    return Effect.gen({ self: this }, function*() {
      // The time in the queue does not count, because a long queue is no fault of the provider.
      let waited = 0
      for (let refusals = 0;; refusals++) {
        const silence = retryDelaysMs[refusals] ?? longestGap
        yield* this.#awaitTurn(silence, patience)
        const outcome = yield* attempt
        if (!isTooSoon(outcome)) {
          this.#refusingSince = undefined
          this.#gap = narrowed(this.#gap)
          return outcome
        }
        const now = yield* uptime
        this.#refusingSince ??= now
        // After the longest silence, the gap is not at fault.
        if (silence < longestGap) this.#widen(now)
        waited += silence
        if (waited >= patience || this.#isSpent(now, patience)) return outcome
      }
    })
  }

  /** Lengthens the gap between requests after a rate-limit refusal, at most once in 500 ms. */
  #widen(now: number): void {
    if (now - this.#widenedAt < sameOverflow) return
    this.#gap = widened(this.#gap)
    this.#widenedAt = now
  }

  /**
   * Whether the provider has refused every request for `patience` milliseconds. Waiting then does not help, so its
   * refusals are passed on at once until it answers again.
   */
  #isSpent(now: number, patience: number): boolean {
    return now - (this.#refusingSince ?? now) >= patience
  }

  /**
   * Waits in the queue until the gap, or `silence` milliseconds if longer, has passed since the last request began.
   * Does not pause if the plan seems spent.
   */
  #awaitTurn(silence: number, patience: number): Effect.Effect<void> {
    return this.#queue.withPermit(Effect.gen({ self: this }, function*() {
      const now = yield* uptime
      const wait = Math.max(this.#gap, silence) - Math.max(0, now - this.#startedAt)
      if (wait > 0 && !this.#isSpent(now, patience)) yield* Effect.sleep(Math.ceil(wait))
      this.#startedAt = yield* uptime
    }))
  }
}
