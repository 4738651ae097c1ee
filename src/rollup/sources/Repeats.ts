/**
 * Repeats a single request to a node after a transient error.
 *
 * A witness needs a thousand requests, and succeeds only as a whole. If one request in a hundred failed for good, it
 * would take 20,000 attempts. Nodes and their proxies have no common words for a transient error, so every error counts
 * as one, except the known refusals.
 *
 * The pauses add up to three seconds, so a node that is down still raises its alarm in time.
 *
 * A request is repeated up to five times, and the validator keeps what it has read meanwhile.
 */
import { Clock, Duration, Effect } from "effect"
import { retry } from "../../platform/telemetry/Retry.ts"
import { bulkMark } from "./CallCounter.ts"
import { isUnstorable, type SourceFault } from "./Source.ts"

const attempts = {
  what: "ask the L2 node",
  pause: { first: "100 millis", longest: "2 seconds" },
  times: 5
} as const

/** The errors that are not retried, because the node has understood the request. */
const refusals = [
  /method|not supported|invalid (argument|param)|must be|status 40[0-7]|execution reverted/i,
  /(dbGet|getRawHeader|safeHeadAtL1Block) failed: .*not found/i,
  /getBlockByNumber failed: .*(block not found|unknown block)/i,
  /the answer exceeds the limit/,
  new RegExp(bulkMark)
]

/**
 * The errors of an overloaded node, which always count as transient. A rate limit may mention the method, and a proxy's
 * error page may have any words.
 */
const overload = /status (429|5\d\d)|too many requests|rate limit/i

/** The errors that mean a wrong `--source` if the node has never answered. */
const absence = /ECONNREFUSED|ENOTFOUND|the command failed/

/** For how many milliseconds after an answer the node counts as up. */
const upFor = 5_000

export class Repeats {
  #answeredAt = -Infinity

  /**
   * Runs a request with retries. They begin only in the first third of its timeout. A request whose first failure comes
   * later, as a lost one's does, gets one retry if the node has answered another in the last 5 seconds.
   */
  of<A>(request: Effect.Effect<A, SourceFault>, within: Duration.Duration): Effect.Effect<A, SourceFault> {
    return Clock.clockWith((clock) => {
      const now = (): number => Number(clock.monotonicTimeNanosUnsafe()) / 1e6
      const deadline = now() + Duration.toMillis(within) / 3
      let failures = 0
      const isWorthIt = (fault: SourceFault): boolean => {
        const isFirst = ++failures === 1
        return this.#isTransient(fault) && (now() < deadline || (isFirst && now() < this.#answeredAt + upFor))
      }
      const noteAnswer = Effect.sync(() => this.#answeredAt = now())
      return Effect.tap(retry(request, { ...attempts, while: isWorthIt }), noteAnswer)
    })
  }

  /**
   * Whether to retry a fault: an overload, or a node error that is no known refusal and no sign of a wrong `--source`.
   */
  #isTransient(fault: SourceFault): boolean {
    const { code, reason } = fault
    if (overload.test(reason)) return true
    if (code !== "SourceDown" || isUnstorable(fault) || refusals.some((refusal) => refusal.test(reason))) return false
    return this.#answeredAt > -Infinity || !absence.test(reason)
  }
}
