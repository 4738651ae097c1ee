import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { relayState } from "../../../src/prover/cluster/StateRelay.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import * as SqliteDatabase from "../../../src/prover/store/SqliteDatabase.ts"

// SQLite is a STAND-IN. In Postgres, a migration waits for a running backup, and so would a failover of the API.
it.effect("the relay of the state runs no migration when it moves to a host", () =>
  Effect.gen(function*() {
    const { sql } = yield* Database
    yield* relayState(Effect.succeedNone)
    assert.isEmpty(yield* sql`SELECT name FROM sqlite_schema WHERE name = 'cluster_migrations'`)
  }).pipe(Effect.provide(Layer.provide(SqliteDatabase.layer, layerSqlite(":memory:")))))
