/**
 * Lets a start that fails remove the databases that it has created. An empty `ledger.db` in the place of a lost one
 * would hide the loss from the operator and from `lignum backup`.
 */
import { Context, Effect } from "effect"
import { rmSync } from "node:fs"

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

/** Deletes a database file with its logs. */
export const removeDatabase = (file: string): void => {
  for (const ending of ["", "-wal", "-shm", "-journal"]) rmSync(file + ending, { force: true })
}
