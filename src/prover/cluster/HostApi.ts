/**
 * Decides when a control host has the API's port open.
 *
 * The problem: hosts on one machine share the port, so it goes with the role `node`. But a host without its database
 * has no role, and just then its operator needs the probes and the alarms.
 *
 * The invariant: the port is open while the host has that role, or is cut off from the database. It closes only once
 * the database confirms that the role has left. After an outage it stays open until another host has the role, so that
 * a client of the same host notices no gap.
 *
 * Without the database, the host serves its last known state. `/livez` answers 200, and `/readyz` gives the reason.
 * Further hosts learn the port from the database, so they cannot open it if the database is down when they start.
 */
import { Effect, Layer, Option, RcRef, Schedule, Stream, SubscriptionRef } from "effect"
import { superviseLoops } from "../../platform/process/Loops.ts"
import type { ChildStatus } from "../../platform/process/Supervisor.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import type { ClusterHost } from "../api/NodeState.ts"
import type { NodeParts, NodeService } from "../node/NodeService.ts"
import { Database } from "../store/Database.ts"
import { RoleLeases } from "../store/RoleLeases.ts"
import { ControlHost } from "./ControlRoles.ts"
import { RoleStatus } from "./RoleStatus.ts"
import { rosterChanges } from "./Roster.ts"

const pollSchedule = Schedule.spaced("500 millis")

/**
 * Streams why the host is cut off from its database, at each poll. A request that fails once, as in a conflict, does
 * not count.
 */
const outages: Stream.Stream<string | undefined, never, Database> = Stream.fromEffectSchedule(
  Database.use(({ trouble }) => trouble),
  pollSchedule
).pipe(
  Stream.zipWithPrevious,
  Stream.map(([before, now]) => Option.getOrUndefined(before) && now)
)

/** Follows a list in the database. During an outage, `meanwhile` makes one from the last, which may be empty. */
const despiteOutages = <A>(
  isCutOff: Stream.Stream<boolean>,
  lists: Stream.Stream<ReadonlyArray<A>>,
  meanwhile: (last: ReadonlyArray<A>) => ReadonlyArray<A>
): Stream.Stream<ReadonlyArray<A>> =>
  Stream.suspend(() => {
    let last: ReadonlyArray<A> = []
    const remembered = Stream.map(lists, (list) => last = list)
    return Stream.switchMap(isCutOff, (is) => is ? Stream.succeed(meanwhile(last)) : remembered)
  })

/** Waits until a stream has `false`. */
const untilNot = (facts: Stream.Stream<boolean>): Effect.Effect<void> =>
  Stream.runDrain(Stream.takeWhile(facts, (is) => is))

/**
 * Watches for outages until the scope closes. Returns what the role runs to keep the port open.
 *
 * @param serve opens the port, and serves the API until its scope closes
 */
export const keepApi = Effect.fnUntraced(function*<E, R>(
  serve: (parts: NodeParts) => Effect.Effect<NodeService["Service"], E, R>
) {
  const { name } = yield* ControlHost
  const leases = yield* RoleLeases
  const outage = yield* SubscriptionRef.make<string | undefined>(undefined)
  const isCutOff = Stream.changes(Stream.map(SubscriptionRef.changes(outage), (why) => why !== undefined))
  const stopped = (role: ChildStatus): ChildStatus => ({ ...role, state: "stopped" })
  const parts: NodeParts = {
    changes: despiteOutages(isCutOff, (yield* RoleStatus).changes, (roles) => roles.map(stopped)),
    hosts: despiteOutages<ClusterHost>(
      isCutOff,
      Stream.provideService(rosterChanges, Database, yield* Database),
      () => []
    ),
    waitsFor: Effect.map(SubscriptionRef.get(outage), (why) => why && `the host ${name} waits for the database ${why}`)
  }
  const api = yield* RcRef.make({ acquire: serve(parts) })

  const runsRole = yield* SubscriptionRef.make(false)
  const isNeeded = Stream.zipLatestWith(isCutOff, SubscriptionRef.changes(runsRole), (cutOff, runs) => cutOff || runs)
  let hadOutage = false
  const hasLeft = Effect.gen(function*() {
    yield* untilNot(isNeeded)
    const holder = yield* leases.holder("node")
    return Option.match(holder, { onNone: () => !hadOutage, onSome: ({ host }) => host !== name })
  })
  const keep = Effect.gen(function*() {
    yield* untilNot(Stream.map(isNeeded, (is) => !is))
    // Another host on this machine may have the port.
    if (Option.isNone(yield* Effect.option(RcRef.get(api)))) return
    yield* Effect.repeat(hasLeft, { schedule: Schedule.spaced("50 millis"), until: (has) => has })
  })
  const note = (why: string | undefined) => {
    hadOutage = why !== undefined || (hadOutage && !SubscriptionRef.getUnsafe(runsRole))
    return SubscriptionRef.set(outage, why)
  }
  yield* superviseLoops({
    "watch for outages": Stream.runForEach(outages, note),
    "keeper of the API": Effect.repeat(Effect.scoped(keep), pollSchedule)
  })
  const run = Effect.acquireRelease(SubscriptionRef.set(runsRole, true), () => SubscriptionRef.set(runsRole, false))
  return Effect.tap(RcRef.get(api), run)
})

/**
 * Runs what a starting host must wait for, with alarms of its own. While one is on, the port shows it.
 *
 * @param open opens the port until its scope closes
 */
export const showingAlarms = <A, E, R, E2, R2>(waiting: Effect.Effect<A, E, R>, open: Effect.Effect<unknown, E2, R2>) =>
  Effect.gen(function*() {
    const isQuiet = Stream.map((yield* Alarms).changes, (alarms) => alarms.length === 0)
    const opening = Effect.repeat(Effect.isSuccess(open), { schedule: pollSchedule, until: (isOpen) => isOpen })
    yield* Effect.forkScoped(Effect.andThen(untilNot(isQuiet), opening))
    return yield* waiting
  }).pipe(Effect.scoped, Effect.provide(Layer.fresh(Alarms.layer)))
