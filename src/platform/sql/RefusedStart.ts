/**
 * Lets a start that fails remove the databases that it has created. An empty `ledger.db` in the place of a lost one
 * would hide the loss from the operator and from `lignum backup`.
 */
import { Context, Effect } from "effect"
import { rmSync } from "node:fs"
import type { DatabaseSync } from "node:sqlite"
import { formatTable } from "../formats/Format.ts"

/** The start of a program. Outside of one, a database is always kept. */
export const CurrentStart = Context.Reference<{ readonly hasSucceeded: boolean }>("lignum/CurrentStart", {
  defaultValue: () => ({ hasSucceeded: true })
})

/**
 * Runs a program's start. Unless it succeeds, the databases that it has created are deleted when they close. So the
 * program must store nothing of value before its start has ended.
 */
export const removeNewDatabasesIfRefused = <A, E, R>(starting: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.suspend(() => {
    const start = { hasSucceeded: false }
    const succeed = Effect.sync(() => start.hasSucceeded = true)
    return Effect.tap(Effect.provideService(starting, CurrentStart, start), succeed)
  })

/** Whether a database has a row, other than its format and its migrations. */
const hasRows = (database: DatabaseSync): boolean =>
  database.prepare("SELECT name FROM sqlite_schema WHERE type = 'table' AND name != ? AND name NOT GLOB '*migrations'")
    .all(formatTable)
    .some(({ name }) => database.prepare(`SELECT 1 FROM "${name}"`).get() !== undefined)

/**
 * Deletes an open database's file with its logs, and leaves any link to it. The caller must then close the database.
 *
 * A database that other processes may write to is first locked, and stays if it has rows. Throws if it is in use. SQLite
 * refuses a later write of a process that still has the deleted file open.
 */
export const removeDatabase = (database: DatabaseSync, isShared: boolean): void => {
  if (isShared) database.exec("PRAGMA journal_mode = DELETE; BEGIN EXCLUSIVE")
  if (isShared && hasRows(database)) return
  for (const ending of ["", "-wal", "-shm", "-journal"]) rmSync(database.location()! + ending, { force: true })
}
