/**
 * Makes the tables of one part of the system, and updates those of an earlier version.
 */
import { Effect } from "effect"
import { Migrator, SqlClient } from "effect/sql"
import { Database } from "./Database.ts"
import { SqliteOpenError } from "../../platform/sql/Sqlite.ts"

/**
 * Runs the migrations that a database has not had yet, in one transaction. Several hosts may do so at the same time. If
 * the connection to Postgres breaks, it tries again. A lone node that starts on a full disk fails at once, so that its
 * operator learns of it.
 *
 * @param table remembers which migrations were run
 */
export const migrate = Effect.fnUntraced(function*(loader: Migrator.Loader, table: string) {
  const { dialect, read, sql } = yield* Database
  const run = Migrator.make({})({ loader, table })
  yield* (dialect === "postgres" ? read(run) : run).pipe(Effect.provideService(SqlClient.SqlClient, sql), Effect.orDie)
  if (dialect === "sqlite") yield* Effect.orDie(refuseNewer(loader, table))
})

/**
 * Fails if a newer version has changed the tables of a file. Hosts of several versions may share a Postgres, because
 * they are upgraded one after the other.
 */
const refuseNewer = Effect.fnUntraced(function*(loader: Migrator.Loader, table: string) {
  const { sql } = yield* Database
  const known = yield* loader
  const newer = yield* sql`SELECT name FROM ${sql(table)} WHERE migration_id > ${Math.max(...known.map(([id]) => id))}`
  if (newer.length === 0) return
  const [main] = yield* sql<{ file: string }>`PRAGMA database_list`
  return yield* new SqliteOpenError({ filename: main!.file, reason: "Newer", cause: newer })
})
