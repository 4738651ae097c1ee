/** What a host knows of its cluster when the database is slow or down. SQLite stands in for Postgres. */
import { assert, it } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Option, Stream } from "effect"
import { TestClock } from "effect/testing"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { RoleHolders } from "../../../src/prover/cluster/ClusterTransport.ts"
import * as SharedAlarms from "../../../src/prover/cluster/SharedAlarms.ts"
import { watchDatabase } from "../../../src/prover/node/Outages.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import { RoleLeases } from "../../../src/prover/store/RoleLeases.ts"
import * as SqliteDatabase from "../../../src/prover/store/SqliteDatabase.ts"
import { quietly } from "./hosts.ts"

const tables = Layer.mergeAll(RoleLeases.layer, SharedAlarms.layer("a")).pipe(
  Layer.provideMerge(SqliteDatabase.layer),
  Layer.provideMerge(Layer.merge(layerSqlite(":memory:"), quietly))
)

const address = { host: "127.0.0.1", port: 9 }

/** Starts to wait. The returned effect gives the result, if there is one within a minute. */
const awaiting = Effect.fnUntraced(function*(effect) {
  const fiber = yield* Effect.forkScoped(Effect.timeoutOption(effect, "1 minute"))
  yield* TestClock.adjust("1 second")
  return Effect.andThen(TestClock.adjust("1 minute"), Fiber.join(fiber))
})

/** The holders of roles, over a line that delays the next answers by the durations in `delays`. */
const holdersWith = Effect.fnUntraced(function*(delays) {
  const leases = yield* RoleLeases
  const holder = (role) => Effect.tap(leases.holder(role), () => Effect.sleep(delays.shift() ?? 0))
  const built = yield* Effect.provideService(Layer.build(RoleHolders.layer), RoleLeases, { ...leases, holder })
  yield* TestClock.adjust("1 second")
  return Context.get(built, RoleHolders)
})

it.effect("ND-1: a host learns that its lease has ended, although the next holder has already left", () =>
  Effect.gen(function*() {
    const leases = yield* RoleLeases
    const { sql } = yield* Database
    const holders = yield* holdersWith([])
    const { epoch } = yield* leases.take("settler", "a", address)
    assert.isTrue(Option.isNone(yield* yield* awaiting(holders.lost("settler", epoch))))
    const lost = yield* awaiting(holders.lost("settler", epoch))
    yield* sql.withTransaction(Effect.flatMap(leases.take("settler", "b", address), leases.release))
    assert.isTrue(Option.isSome(yield* lost))
  }).pipe(Effect.provide(tables)))

it.effect("ND-2: a caller finds a role's new host, although an older answer arrives last", () =>
  Effect.gen(function*() {
    const delays = []
    const holders = yield* holdersWith(delays)
    delays.push("5 seconds")
    const located = yield* awaiting(holders.locate("settler"))
    yield* (yield* RoleLeases).take("settler", "b", address)
    assert.include(Option.getOrUndefined(yield* located), address)
  }).pipe(Effect.provide(tables)))

it.effect("ND-5: a host shows that the database takes no writes, although its alarms cannot be stored", () =>
  Effect.gen(function*() {
    const { sql } = yield* Database
    const { changes } = yield* Alarms
    const codesLater = Effect.andThen(TestClock.adjust("90 seconds"), Stream.runHead(changes)).pipe(
      Effect.map((alarms) => Option.getOrThrow(alarms).map(({ cause }) => cause._tag))
    )
    yield* watchDatabase
    yield* sql.unsafe("PRAGMA query_only = 1")
    assert.deepStrictEqual(yield* codesLater, ["DatabaseUnavailable"])
    yield* sql.unsafe("PRAGMA query_only = 0")
    assert.deepStrictEqual(yield* codesLater, [])
  }).pipe(Effect.provide(tables)))
