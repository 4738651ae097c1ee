/**
 * Reads and writes the format mark of the Postgres that an operator's hosts share.
 */
import type { PgConnection } from "@effect/sql-pg"
import { Effect } from "effect"
import type { SqlError } from "effect/sql"
import { currentFormat, firstFormat, formatTable, unmarkedFormat } from "../../../platform/formats/Format.ts"
import { Database } from "../Database.ts"
import { withoutNews } from "../Rows.ts"

/** The format of a session's database. An empty one counts as unmarked. */
export const formatOf = Effect.fnUntraced(function*(
  session: PgConnection.PgConnection
): Effect.fn.Return<number, SqlError.SqlError> {
  const ask = (query: string) => Effect.map(session.queryValues(query, [], false), (rows) => rows[0]?.[0])
  const hasTable = (name: string) => Effect.map(ask(`SELECT to_regclass('${name}') IS NOT NULL`), (has) => has === true)
  const mark = (yield* hasTable(formatTable)) ? yield* ask(`SELECT format FROM ${formatTable}`) : undefined
  if (mark !== undefined) return Number(mark)
  return (yield* hasTable("job_needs")) ? firstFormat : unmarkedFormat
})

/** An arbitrary number for the lock that lets one host write the mark at a time. */
const markLock = 1_818_717_805

/** Marks the database with the current format. Only hosts do so, because their user must own the table. */
export const markPostgres: Effect.Effect<void, never, Database> = Effect.flatMap(Database, ({ commit, sql }) => {
  const table = sql.literal(formatTable)
  const format = sql.literal(String(currentFormat))
  return Effect.orDie(commit(withoutNews(Effect.gen(function*() {
    yield* sql`SELECT count(*) FROM pg_advisory_xact_lock(${sql.literal(String(markLock))})`
    // `to_regclass` could answer from a cache that is older than the lock.
    const found = yield* sql`SELECT 1 FROM pg_class WHERE relname = '${table}' AND pg_table_is_visible(oid)`
    if (found.length === 0) {
      yield* sql`CREATE TABLE ${table} AS SELECT ${format} AS format`
      // Users who were granted the other tables before must be able to check the mark.
      yield* sql`GRANT SELECT ON ${table} TO PUBLIC`
    }
    const older = yield* sql`SELECT format FROM ${table} WHERE format < ${format}`
    if (older.length > 0) yield* sql`UPDATE ${table} SET format = ${format}`
  }))))
})
