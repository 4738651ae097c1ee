/** Who takes silent hosts for dead, and when not. */
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Logger, Option, Ref } from "effect"
import { TestClock } from "effect/testing"
import * as ModelProofs from "../../../src/laboratory/ModelProofs.ts"
import { Jobs } from "../../../src/prover/jobs/Jobs.ts"
import { makeJobsTables } from "../../../src/prover/jobs/JobsTables.ts"
import { openTables } from "../../../src/prover/node/EmbeddedStore.ts"
import { hostViews, register, sweep, unregister } from "../../../src/prover/jobs/HostSessions.ts"
import * as SqlJobs from "../../../src/prover/jobs/SqlJobs.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import * as SqliteDatabase from "../../../src/prover/store/SqliteDatabase.ts"
import { can, openJobs, outputCheck } from "./conformance.ts"

const sqlite = Layer.provide(SqliteDatabase.layer, layerSqlite(":memory:"))
const world = Layer.provideMerge(SqlJobs.layer, Layer.merge(sqlite, outputCheck))

describe("ND-3: silence of hosts", () => {
  it.effect("a sweep that outlives its own lease declares no host dead; the next one does", () =>
    Effect.gen(function*() {
      const database = yield* Database
      yield* register(database, { can, draining: false, expiry: 1_000, name: "a", session: "s" })
      yield* TestClock.adjust("2 seconds")
      const names = Effect.map(hostViews(database), (views) => views.map(({ view }) => view.name))
      const answers = yield* Ref.make([true, false])
      const once = Ref.modify(answers, ([first, ...rest]) => [Option.getOrThrow(Option.fromNullishOr(first)), rest])
      yield* sweep(database, () => once)
      assert.deepStrictEqual(yield* names, ["a"])
      assert.deepStrictEqual(yield* Ref.get(answers), [])
      yield* sweep(database, () => Effect.succeed(false))
      assert.deepStrictEqual(yield* names, ["a"])
      yield* sweep(database, () => Effect.succeed(true))
      assert.deepStrictEqual(yield* names, [])
    }).pipe(Effect.provide(world)))

  it.effect("one warning names a dead host, and none names a host that has left", () =>
    Effect.gen(function*() {
      const database = yield* Database
      const host = (name) => ({ can, draining: false, expiry: 1_000, name, session: name })
      for (const name of ["rig-7", "rig-8"]) yield* register(database, host(name))
      yield* unregister(database, host("rig-8"))
      yield* TestClock.adjust("2 seconds")
      const lines = []
      const logger = Logger.layer([Logger.make(({ logLevel, message }) => lines.push(`${logLevel} ${message}`))])
      yield* Effect.provide(Effect.replicateEffect(sweep(database, () => Effect.succeed(true)), 2), logger)
      assert.lengthOf(lines, 1)
      assert.match(lines[0], /^Warn the host rig-7 .* dead/)
    }).pipe(Effect.provide(world)))

  it.effect.each(["node", "former name"])(
    "a node that was killed an hour ago gets no warning about its own host: %s",
    (name) =>
      Effect.gen(function*() {
        const database = yield* Database
        yield* makeJobsTables
        yield* register(database, { can, draining: false, expiry: 180_000, name, session: "killed" })
        yield* TestClock.adjust("1 hour")
        const lines = []
        const logger = Logger.layer([Logger.make(({ message }) => lines.push(message))])
        const jobs = Context.get(yield* Effect.provide(openTables, Layer.merge(logger, ModelProofs.layer())), Jobs)
        yield* jobs.host({ name: "node", can })
        yield* TestClock.adjust("10 minutes")
        assert.deepStrictEqual([lines, (yield* hostViews(database)).map(({ view }) => view.name)], [[], ["node"]])
      }).pipe(Effect.scoped, Effect.provide(sqlite))
  )

  it.effect("a host's heartbeats go on while its sweep waits", () =>
    Effect.gen(function*() {
      const database = yield* Database
      // Only a sweep returns a number.
      const stall = (result: unknown) => typeof result === "number" ? Effect.never : Effect.void
      const slow = Layer.succeed(Database, { ...database, commit: (work) => Effect.tap(database.commit(work), stall) })
      const jobs = yield* openJobs(slow, { heartbeat: 750, expiry: 3_500, isShared: true })
      yield* jobs.host({ name: "a", can })
      yield* Effect.replicateEffect(TestClock.adjust("250 millis"), 40)
      const [host] = yield* hostViews(database)
      assert.isAbove(host!.view.seenAt, 8_000)
    }).pipe(Effect.scoped, Effect.provide(world)))
})
