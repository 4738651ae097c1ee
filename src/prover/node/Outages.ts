/**
 * Raises alarms when the database is unavailable or has damaged rows. Roles wait for it and resume by themselves.
 */
import { Duration, Effect, Schedule } from "effect"
import type { Condition } from "../../domain/Condition.ts"
import { Database } from "../store/Database.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"

const interval = Duration.seconds(10)

/** Raises or clears the alarms for unreadable rows and for an outage of the database. */
const checkDatabase: Effect.Effect<void, never, Alarms | Database> = Effect.gen(function*() {
  const { observe } = yield* Alarms
  const { trouble, unreadable } = yield* Database
  const rows = yield* unreadable.leftOut
  yield* observe("the database's rows", rows.map((row): Condition => ({ _tag: "RowUnreadable", ...row })))
  const reason = yield* trouble
  const outage = reason === undefined ? undefined : { _tag: "DatabaseUnavailable" as const, reason }
  yield* observe("the database", outage, { isSample: true })
})

/** Checks every ten seconds whether the database works, and which rows its readers skipped, until the scope closes. */
export const watchDatabase = superviseLoops({
  "watch of the database": Effect.repeat(checkDatabase, Schedule.spaced(interval))
})
