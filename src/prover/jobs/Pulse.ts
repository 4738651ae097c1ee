/**
 * Sends the heartbeats of this process's hosts, and detects dead hosts.
 */
import { Effect, Fiber, Latch, type Scope, Stream } from "effect"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import type { Database } from "../store/Database.ts"
import type { HostSession } from "./HostSession.ts"
import type { Terms } from "./Jobs.ts"
import { sweep } from "./HostSessions.ts"

/**
 * Sends heartbeats until the scope closes. Dead hosts are detected to the millisecond. A process that lost contact with
 * the database within the last expiry time does not declare any host dead. After an outage all hosts have been silent,
 * but that does not mean that they are dead. All hosts also seem silent after the database's clock has been set
 * forward.
 *
 * An embedded database is always reachable, and its hosts live in the same process. So heartbeats are sent only while a
 * job runs.
 */
export const makePulse = Effect.fnUntraced(function*(
  database: Database["Service"],
  hosts: ReadonlySet<HostSession>,
  { expiry, heartbeat, isShared }: Terms
): Effect.fn.Return<{ readonly noteRunning: Effect.Effect<void> }, never, Scope.Scope> {
  const { dialect, read, sql } = database
  const shared = isShared ?? dialect === "postgres"
  const running = yield* Latch.make(true)
  let inTouchSince = yield* uptime
  let touched = inTouchSince
  let nextBeat = inTouchSince
  /** An upper bound on how far the database's clock was ahead of `uptime` at the last sweep. */
  let offset = Infinity
  let steppedAt = Number.NEGATIVE_INFINITY

  const anythingRuns = read(sql`SELECT 1 FROM jobs WHERE state = 'running' LIMIT 1`).pipe(
    Effect.orDie,
    Effect.map((rows) => rows.length > 0)
  )

  const beat = Effect.gen(function*() {
    yield* Effect.forEach(hosts, (host) => host.beat, { concurrency: "unbounded", discard: true })
    nextBeat = (yield* uptime) + heartbeat
  })
  const untilBeat = Effect.map(uptime, (now) => Math.max(nextBeat - now, 0))

  /**
   * Waits for a sweep, and sends heartbeats meanwhile. A sweep has many round trips and may wait for locks, so a host
   * could otherwise expire.
   */
  const beatDuring = <A>(sweeping: Fiber.Fiber<A>): Effect.Effect<A> =>
    Effect.flatMap(untilBeat, (duration) =>
      Effect.timeoutOrElse(Fiber.join(sweeping), {
        duration,
        orElse: () => Effect.andThen(beat, beatDuring(sweeping))
      }))

  const pulse = Effect.gen(function*() {
    if ((yield* untilBeat) === 0) yield* beat
    const now = yield* uptime
    if (now - touched > 2 * heartbeat) inTouchSince = now
    touched = now
    const mayExpire = (databaseTime: number) =>
      Effect.map(uptime, (at) => {
        if (databaseTime - at > offset + heartbeat) steppedAt = at
        offset = databaseTime - now
        return at >= steppedAt + expiry && (!shared || (at <= now + 2 * heartbeat && at >= inTouchSince + expiry))
      })
    const next = yield* beatDuring(
      yield* Effect.forkChild(sweep(database, mayExpire, shared), { startImmediately: true })
    )
    const untrusted = Math.max(steppedAt, shared ? inTouchSince : steppedAt) + expiry - now
    const beatIn = yield* untilBeat
    yield* Effect.sleep(Math.min(beatIn, Math.max(next ?? beatIn, untrusted, 1)))
    if (shared) return
    yield* running.close
    if (yield* anythingRuns) yield* running.open
    yield* running.await
  })

  const heard = yield* database.news("hosts")
  yield* heard.pipe(
    Stream.filter((payload) => payload === undefined),
    Stream.runForEach(() => Effect.map(uptime, (now) => void (inTouchSince = now))),
    Effect.forkScoped({ startImmediately: true })
  )
  if (!shared) {
    // A ready job may soon run in any part of this process.
    const ready = yield* database.news("jobs-ready")
    yield* ready.pipe(Stream.runForEach(() => running.open), Effect.forkScoped({ startImmediately: true }))
  }
  yield* superviseLoops({ "hosts' heartbeat": Effect.forever(Effect.andThen(running.await, pulse)) })
  return { noteRunning: Effect.asVoid(running.open) }
})
