/**
 * Raises alarms when the database is unavailable or has damaged rows. Roles wait for it and resume by themselves.
 */
import { Duration, Effect, Schedule } from "effect"
import { Database } from "../store/Database.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { trackFailure } from "../../platform/telemetry/LastingFailure.ts"

const interval = Duration.seconds(10)

/** Checks every ten seconds whether the database works. */
const watchOutages: Effect.Effect<never, never, Alarms | Database> = Effect.gen(function*() {
  const { trouble } = yield* Database
  const outage = trackFailure<string>({
    what: "use the database",
    // Servers are restarted now and then.
    reportAfter: "30 seconds",
    alarm: (reason) => ({ _tag: "DatabaseUnavailable", reason })
  })
  const look = Effect.flatMap(trouble, (reason) => reason === undefined ? outage.clear : outage.record(reason))
  return yield* Effect.andThen(Effect.repeat(look, Schedule.spaced(interval)), Effect.never)
})

/** Looks every ten seconds which rows of the database its readers left out. */
const watchRows: Effect.Effect<never, never, Alarms | Database> = Effect.gen(function*() {
  const alarms = yield* Alarms
  const { unreadable } = yield* Database
  let told: ReadonlyArray<string> = []
  const look = Effect.gen(function*() {
    const rows = yield* unreadable.leftOut
    for (const row of rows) yield* alarms.raise({ _tag: "RowUnreadable", ...row })
    const tables = rows.map(({ table }) => table)
    for (const table of told) if (!tables.includes(table)) yield* alarms.end("RowUnreadable", table)
    told = tables
  })
  return yield* Effect.andThen(Effect.repeat(look, Schedule.spaced(interval)), Effect.never)
})

/** Watches the database until the scope closes. */
export const watchDatabase = superviseLoops({ "watch of the database": watchOutages, "watch of rows": watchRows })
