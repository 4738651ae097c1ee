/**
 * Finds out which providers follow the chain, by comparing their newest blocks.
 */
import { Effect, Latch, Semaphore } from "effect"
import { uptime } from "../../../platform/time/Uptime.ts"
import type { Upstream } from "./Upstream.ts"
import { type Failure, failure } from "./Replies.ts"

/** A provider that lacks a block for longer than this is not used, in milliseconds. It is over three slots. */
export const maxLagMs = 40_000

/**
 * Milliseconds between two checks of a provider: usually, and while the first one has shown no new
 * block for `quietFor`.
 */
const interval = { usual: 60_000, quiet: 12_000 }
const quietFor = 30_000

/** How long a check waits for a provider that is not known to work, if another one is. */
const shortWait = "4 seconds"

/**
 * Returns a failure if a provider that was just checked is behind the others.
 *
 * Block numbers alone do not decide it, and no block counts as newer than the present. Otherwise a liar could make
 * honest providers look behind, and be trusted alone.
 */
const lagOf = ({ head }: Upstream, others: ReadonlyArray<Upstream>, now: number): Failure | undefined => {
  if (head === undefined) return undefined
  const ahead = others.flatMap((other) => other.head ?? []).filter(({ number }) => number > head.number)
  const standsStill = now - head.seenAt > maxLagMs
  const isBehind = ahead.some(({ madeAt }) => standsStill || madeAt - head.madeAt > maxLagMs)
  return isBehind ? failure(`it is at block ${head.number}, behind the other providers`) : undefined
}

export class Survey {
  readonly #upstreams: ReadonlyArray<Upstream>
  readonly #running = Semaphore.makeUnsafe(1)

  constructor(upstreams: ReadonlyArray<Upstream>) {
    this.#upstreams = upstreams
  }

  /** Fetches these providers' newest blocks, and records which of them fail or lag. */
  readonly check = (upstreams: ReadonlyArray<Upstream>): Effect.Effect<void> =>
    Effect.gen({ self: this }, function*() {
      const oneIsUp = Latch.makeUnsafe(
        this.#upstreams.some((upstream) => upstream.isUp && !upstreams.includes(upstream))
      )
      const patience = Effect.andThen(oneIsUp.await, Effect.sleep(shortWait))
      const read = (upstream: Upstream) => {
        return Effect.tap(upstream.readHead(patience), (failed) => failed ? Effect.void : oneIsUp.open)
      }
      const failures = yield* Effect.forEach(upstreams, read, { concurrency: "unbounded" })
      const now = yield* uptime
      const others = this.#upstreams.filter(({ otherChain }) => otherChain === undefined)
      for (const [i, upstream] of upstreams.entries())
        yield* upstream.recordCheck(failures[i] ?? lagOf(upstream, others, now))
      yield* Effect.forEach(upstreams, ({ repeatFailed }) => repeatFailed, { concurrency: "unbounded", discard: true })
    })

  /** Checks the providers that are due, unless another request is doing so. */
  readonly refresh = (except?: Upstream): Effect.Effect<void> =>
    Effect.flatMap(uptime, (now) => {
      const due = this.#upstreams.filter((upstream) => upstream !== except && this.#isDue(upstream, now))
      return due.length === 0 ? Effect.void : Effect.asVoid(this.#running.withPermitsIfAvailable(1)(this.check(due)))
    })

  /** Checks the providers that are down, also during their back-off, unless that has happened since `since`. */
  readonly lastResort = (since: number): Effect.Effect<void> =>
    this.#running.withPermit(Effect.suspend(() => {
      return this.check(this.#upstreams.filter(({ checkedAt, isUp }) => !isUp && checkedAt < since))
    }))

  /**
   * Whether to check a provider now: after its backoff if it is down, and with several providers after a timeout or
   * every 60 seconds (12 without new blocks).
   */
  #isDue(upstream: Upstream, now: number): boolean {
    if (!upstream.isUp) return upstream.awaitsCheck(now)
    if (upstream.hasTimedOut && this.#upstreams.length > 1) return true
    const isQuiet = now - this.#upstreams.find(({ isUp }) => isUp)!.head!.seenAt > quietFor
    return this.#upstreams.length > 1 && now - upstream.checkedAt >= (isQuiet ? interval.quiet : interval.usual)
  }
}
