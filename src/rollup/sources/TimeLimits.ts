/**
 * The time limits of the requests to one node.
 *
 * With a fixed limit, one block whose answer takes longer would stop every validator for ever. A limit that always grew
 * would leave a validator waiting for hours on a connection that an outage has broken. So a request that was late gets
 * four times as long, and more only while the node answers others.
 *
 * The caller sets the limit of a first attempt. For JSON-RPC, that is 15 seconds by default, and 5 minutes for a
 * witness.
 */
import { Duration, Effect } from "effect"
import { unlessStalled } from "../../platform/time/ProgressLimit.ts"

const growth = 4
const maxRemembered = 1_000

export class TimeLimits {
  /** The next limit of each request that was late, and the number of answers when it was last sent. */
  readonly #late = new Map<string, { readonly limit: Duration.Duration; readonly answers: number }>()
  #answers = 0

  /**
   * Runs a request with a timeout that grows if the same request was late before.
   *
   * @param request the same text for each attempt
   * @param ask calls `progress` for each part of the answer, which restarts the timeout
   */
  within<A, E, R>(
    request: string,
    firstLimit: Duration.Duration,
    ask: (progress: () => void) => Effect.Effect<A, E, R>
  ): Effect.Effect<A, E | { readonly reason: string }, R> {
    return Effect.suspend(() => {
      const late = this.#late.get(request)
      const answers = this.#answers
      const limit = late?.limit ?? firstLimit
      const orElse = () => {
        const next = Duration.times(late?.answers === this.#answers ? firstLimit : limit, growth)
        if (this.#late.size >= maxRemembered) this.#late.clear()
        this.#late.set(request, { limit: next, answers })
        return Effect.fail({ reason: `no answer in ${Duration.format(limit)}` })
      }
      // The longer limit stays, because a validator reads a block again before it signs.
      return Effect.tap(unlessStalled(ask, { duration: limit, orElse }), Effect.sync(() => this.#answers++))
    })
  }
}
