/**
 * Raises alarms when the ledger or the database is unavailable. Roles wait for them and resume by themselves. `RollupView` handles L1.
 */
import { Clock, Duration, Effect, Schedule } from "effect"
import { Database } from "../store/Database.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"

/** Shorter outages raise no alarm, because servers are restarted now and then. */
const grace = Duration.seconds(30)

type OutageCode = "LedgerUnavailable" | "DatabaseUnavailable"

const interval = Duration.seconds(10)

/**
 * Tracks one outage, which becomes an alarm after half a minute, unless another time is given.
 *
 * @param finder separates what finds the outage from others that may find it
 */
export const makeOutage = Effect.fnUntraced(function*(code: OutageCode, finder?: string, alarmAfter = grace) {
  const alarms = yield* Alarms
  let since: number | undefined
  /** The role may have raised the alarm before it restarted. */
  let mayBeOn = true
  return {
    goesOn: Effect.fnUntraced(function*(reason: string, invalid = false) {
      const now = yield* Clock.currentTimeMillis
      since ??= now
      mayBeOn = true
      if (now - since >= Duration.toMillis(alarmAfter)) yield* alarms.raise({ _tag: code, reason, ...(invalid && { invalid }) }, finder)
    }),
    over: Effect.suspend(() => {
      if (!mayBeOn) return Effect.void
      since = undefined
      mayBeOn = false
      return alarms.end(code, "", finder)
    })
  }
})

/** Checks every ten seconds whether the database works. */
export const watchDatabase: Effect.Effect<never, never, Alarms | Database> = Effect.gen(function*() {
  const { trouble } = yield* Database
  const { goesOn, over } = yield* makeOutage("DatabaseUnavailable")
  const look = Effect.flatMap(trouble, (reason) => reason === undefined ? over : goesOn(reason))
  return yield* Effect.andThen(Effect.repeat(look, Schedule.spaced(interval)), Effect.never)
})

/** Looks every ten seconds which rows of the database its readers left out. */
export const watchRows: Effect.Effect<never, never, Alarms | Database> = Effect.gen(function*() {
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
