// @module-tag realtime
// @module-tag postgres
import { assert, layer } from "@effect/vitest"
import { Context, Duration, Effect, Exit, Layer, Queue, Scope, Stream } from "effect"
import * as SharedAlarms from "../../../src/prover/cluster/SharedAlarms.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import * as PostgresDatabase from "../../../src/prover/store/PostgresDatabase.ts"
import { freshDatabase, Postgres } from "../../support/postgres.ts"
import { quietly } from "./hosts.ts"

layer(Layer.merge(Postgres.layer, quietly), { excludeTestServices: true })("alarms of several hosts", (it) => {
  it.effect("are seen at each of them, each alarm once and with its hosts, until they end or their host is gone", () =>
    Effect.gen(function*() {
      const url = yield* freshDatabase
      const scopes = [yield* Scope.make(), yield* Scope.make()] as const
      const hostAt = (place: 0 | 1, name: string) =>
        Effect.map(
          Layer.buildWithScope(
            Layer.fresh(
              SharedAlarms.layer(name, Duration.millis(300)).pipe(Layer.provide(PostgresDatabase.layer(url)))
            ),
            scopes[place]
          ),
          Context.get(Alarms)
        )
      const one = yield* hostAt(0, "a")
      const other = yield* hostAt(1, "b")
      const seen = yield* Queue.unbounded<string>()
      yield* Effect.forkScoped(
        Stream.runForEach(other.changes, (alarms) => Queue.offer(seen, alarms.map(({ message }) => message).join("; ")))
      )
      assert.strictEqual(yield* Queue.take(seen), "")
      yield* one.observe("LedgerUnavailable", { _tag: "LedgerUnavailable", reason: "silence" }, { after: 0 })
      assert.strictEqual(yield* Queue.take(seen), "the ledger does not answer: silence (reported by host a)")
      yield* other.observe("LedgerUnavailable", { _tag: "LedgerUnavailable", reason: "silence" }, { after: 0 })
      const fromBoth = "the ledger does not answer: silence (reported by hosts a, b)"
      assert.strictEqual(yield* Queue.take(seen), fromBoth)
      yield* other.observe("RoleFailing", { _tag: "RoleFailing", role: "settler", failure: "no luck" }, { after: 0 })
      assert.strictEqual(
        yield* Queue.take(seen),
        `${fromBoth}; the settler fails again and again: no luck (reported by host b)`
      )
      yield* other.observe("RoleFailing", undefined)
      assert.strictEqual(yield* Queue.take(seen), fromBoth)
      yield* other.observe("LedgerUnavailable", undefined)
      assert.include(yield* Queue.take(seen), "(reported by host a)")
      yield* Scope.close(scopes[0], Exit.void)
      assert.strictEqual(yield* Queue.take(seen), "")
      yield* Scope.close(scopes[1], Exit.void)
    }))

  it.effect("of a later release are skipped one by one", () =>
    Effect.gen(function*() {
      const database = yield* Layer.build(PostgresDatabase.layer(yield* freshDatabase))
      const open = (name) =>
        Effect.map(Effect.provide(Layer.build(SharedAlarms.layer(name)), database), Context.get(Alarms))
      yield* open("a")
      const { now, read, sql } = Context.get(database, Database)
      const causes = [{ _tag: "OfTheFuture" }, { _tag: "NoWorkers", hosts: 0 }]
      yield* read(
        sql`INSERT INTO host_alarms VALUES ('new', ${
          JSON.stringify(causes.map((cause) => ({ cause, since: 0 })))
        }, ${yield* now})`
      )
      const shown = yield* Stream.runHead((yield* open("b")).changes)
      assert.deepStrictEqual(shown.value.map(({ cause }) => cause), causes.slice(1))
    }))

  it.effect("reach a namesake from the host that it has superseded", () =>
    Effect.gen(function*() {
      const alarms = Layer.provide(
        SharedAlarms.layer("a", Duration.millis(300)),
        PostgresDatabase.layer(yield* freshDatabase)
      )
      const open = Effect.map(Layer.build(Layer.fresh(alarms)), Context.get(Alarms))
      const older = yield* open
      const newer = yield* open
      const shown = (count) => Stream.runHead(Stream.filter(newer.changes, ({ length }) => length === count))
      yield* older.observe("name", { _tag: "HostSuperseded", host: "a" })
      assert.match((yield* shown(1)).value[0].message, /`--name`/)
      yield* Effect.andThen(older.observe("name", undefined), shown(0))
    }))
})
