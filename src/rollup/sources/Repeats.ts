/**
 * Repeats a single request to a node after an error that may pass.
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
  what: "ask the chain's node",
  pause: { first: "100 millis", longest: "2 seconds" },
  times: 5
} as const

/** A repeat would end in the same way: the node has understood the request. */
const refusals = [
  /method|not supported|invalid (argument|param)|must be|status 40[0-7]|execution reverted/i,
  /(dbGet|getRawHeader|safeHeadAtL1Block) failed: .*not found/i,
  /getBlockByNumber failed: .*(block not found|unknown block)/i,
  /the answer exceeds the limit/,
  new RegExp(bulkMark)
]

/** A rate limit may name the method, and a proxy's page of error may have any words. */
const overload = /status (429|5\d\d)|too many requests|rate limit/i

/** Before a node's first answer, these mean a wrong `--source`. */
const absence = /ECONNREFUSED|ENOTFOUND|the command failed/

/** A node is up if it has answered within so many milliseconds. */
const upFor = 5_000

export class Repeats {
  #answeredAt = -Infinity

  /**
   * Repeats begin only in the first third of the request's time limit. A request that fails later, as a lost one does,
   * gets one repeat if the node answers others meanwhile.
   */
  of<A>(request: Effect.Effect<A, SourceFault>, within: Duration.Duration): Effect.Effect<A, SourceFault> {
    return Clock.clockWith((clock) => {
      const now = (): number => Number(clock.monotonicTimeNanosUnsafe()) / 1e6
      const deadline = now() + Duration.toMillis(within) / 3
      let failures = 0
      const isWorthIt = (fault: SourceFault): boolean => {
        const isFirst = ++failures === 1
        return this.#mayPass(fault) && (now() < deadline || (isFirst && now() < this.#answeredAt + upFor))
      }
      const noteAnswer = Effect.sync(() => this.#answeredAt = now())
      return Effect.tap(retry(request, { ...attempts, while: isWorthIt }), noteAnswer)
    })
  }

  #mayPass(fault: SourceFault): boolean {
    const { code, reason } = fault
    if (overload.test(reason)) return true
    if (code !== "SourceDown" || isUnstorable(fault) || refusals.some((refusal) => refusal.test(reason))) return false
    return this.#answeredAt > -Infinity || !absence.test(reason)
  }
}
