/**
 * Finds out whether what a node shows is fresh, and reads the figures that no role keeps up to date.
 *
 * The roles wait patiently for L1 and the ledger, so their alarms come only after a minute. They also read the balance
 * only before a transaction. So the API polls both itself, but only while it has a reader, because providers count
 * requests.
 */
import { Clock, Effect, Fiber, Option, type Scope, Stream, SubscriptionRef } from "effect"
import type { LedgerHealth } from "../../chains/ledger/LedgerHealth.ts"
import { L1Pulse } from "../../domain/L1Pulse.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import type { L1View } from "../roles/watcher/L1View.ts"
import type { SignOfLife } from "./NodeState.ts"
import type { Views } from "./sections.ts"

/** In milliseconds. An open page asks with each heartbeat, so L1 is polled every 15 seconds, and the ledger every 5. */
const repeatAfter = { l1: 14_000, ledger: 4_000 }

const times = { timeout: 8_000, staleAfter: 24_000, readerWaits: 3_000, reachesState: 300 }

/** The requests that show that L1 and the ledger are alive. */
export interface Polls {
  readonly isDevelopment: boolean
  readonly balance: Effect.Effect<bigint, unknown>
  readonly ledger: Effect.Effect<LedgerHealth, unknown>
}

/** The last answer to a poll. */
export interface Polled<A> extends SignOfLife {
  readonly value?: A
}

interface Poll<A> {
  readonly changes: Stream.Stream<Polled<A>>
  /** Polls unless the last answer is recent, and waits a moment for the answer. */
  readonly refresh: Effect.Effect<void>
}

/** Emits a sign of life, and emits it again as stale after so many milliseconds. */
const untilStale = <A extends SignOfLife>(sign: A, after: number): Stream.Stream<A> => {
  const stale = Effect.as(Effect.sleep(Math.max(after, 0)), { ...sign, isStale: true })
  return Stream.concat(Stream.succeed(sign), after === Infinity ? Stream.empty : Stream.fromEffect(stale))
}

/**
 * Makes a poll that sends `request` on demand. It sends nothing while the last answer is younger than `interval`
 * milliseconds, or while the last attempt still runs or began less than 3 seconds ago.
 */
const makePoll = Effect.fnUntraced(function*<A>(
  request: Effect.Effect<A, unknown>,
  interval: number
): Effect.fn.Return<Poll<A>, never, Scope.Scope> {
  const scope = yield* Effect.scope
  const last = yield* SubscriptionRef.make<Polled<A>>({ at: null, isStale: true })
  let answeredAt = -Infinity
  let attempt: { readonly fiber: Fiber.Fiber<void>; readonly beganAt: number } | undefined

  const ask = Effect.gen(function*() {
    const answer = yield* Effect.option(Effect.timeout(request, times.timeout))
    if (Option.isNone(answer)) return
    answeredAt = yield* uptime
    yield* SubscriptionRef.set(last, { value: answer.value, at: yield* Clock.currentTimeMillis, isStale: false })
    yield* Effect.sleep(times.reachesState)
  })
  const refresh = Effect.gen(function*() {
    const now = yield* uptime
    const isDue = now - answeredAt >= interval && now - (attempt?.beganAt ?? -Infinity) >= times.readerWaits
    if (isDue && (attempt === undefined || attempt.fiber.pollUnsafe() !== undefined)) {
      attempt = { fiber: yield* Effect.forkIn(ask, scope), beganAt: now }
    }
    const wait = (attempt?.beganAt ?? -Infinity) + times.readerWaits - now
    if (attempt !== undefined && wait > 0) yield* Effect.timeoutOption(Fiber.await(attempt.fiber), wait)
  })
  const changes = Stream.switchMap(
    SubscriptionRef.changes(last),
    (polled) => Stream.unwrap(Effect.map(uptime, (now) => untilStale(polled, answeredAt + times.staleAfter - now)))
  )
  return { changes, refresh }
})

/** Emits when L1's newest block came, and whether L1 is frozen. `at` is `null` if L1 has no block time. */
const newBlocks = (views: Stream.Stream<L1View>, isDevelopment: boolean): Stream.Stream<SignOfLife> => {
  const pulse = new L1Pulse(isDevelopment)
  const follow = Effect.fnUntraced(function*({ l1Block, l1Time = 0 }: L1View) {
    const now = yield* uptime
    pulse.record({ number: l1Block, time: l1Time }, now)
    const { frozenAt, newBlockAt } = pulse
    const at = newBlockAt === undefined ? null : Math.round((yield* Clock.currentTimeMillis) - now + newBlockAt)
    return untilStale<SignOfLife>({ at, isStale: false }, frozenAt - now)
  })
  const blocks = Stream.changesWith(views, (one, other) => one.l1Block === other.l1Block)
  return Stream.switchMap(blocks, (view) => Stream.unwrap(follow(view)))
}

export interface FreshnessWatch {
  /** Adds to the views of the roles. */
  readonly changes: Stream.Stream<Views>
  /** A reader of the node's state runs this first. */
  readonly refresh: Effect.Effect<void>
}

/**
 * Makes the polls of the L1 balance and of the ledger, which run only when a reader calls `refresh`. Without `polls`,
 * it does nothing.
 */
export const makeFreshness = Effect.fnUntraced(function*(
  polls: Polls | undefined,
  l1Views: Stream.Stream<L1View>
): Effect.fn.Return<FreshnessWatch, never, Scope.Scope> {
  if (polls === undefined) return { changes: Stream.empty, refresh: Effect.void }
  const balance = yield* makePoll(polls.balance, repeatAfter.l1)
  const ledger = yield* makePoll(polls.ledger, repeatAfter.ledger)
  const polled = Stream.zipLatestAll(balance.changes, ledger.changes, newBlocks(l1Views, polls.isDevelopment))
  return {
    changes: Stream.map(polled, ([balance, ledger, newBlock]) => ({ polled: { balance, ledger, newBlock } })),
    refresh: Effect.all([balance.refresh, ledger.refresh], { concurrency: 2, discard: true })
  }
})
