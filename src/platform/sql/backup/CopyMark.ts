/**
 * Tells a program that its database is a restored copy, and so may lack the newest writes.
 */
import { Effect } from "effect"
import type { SqlClient, SqlError } from "effect/sql"
import { copyMark } from "./Copies.ts"

/** Whether a database has the table that marks it as a backup, so that it may lack the newest writes. */
export const isRestoredCopy = (sql: SqlClient.SqlClient): Effect.Effect<boolean, SqlError.SqlError> =>
  Effect.map(sql`SELECT 1 FROM sqlite_schema WHERE name = ${copyMark}`, (tables) => tables.length > 0)

/** Makes a restored copy an ordinary database. Call it only after the restore has been dealt with. */
export const removeCopyMark = (sql: SqlClient.SqlClient): Effect.Effect<void, SqlError.SqlError> =>
  Effect.asVoid(sql`DROP TABLE IF EXISTS ${sql(copyMark)}`)
