/**
 * Keeps recent backups of a sequencer's ledger.
 */
import { Clock, Duration, Effect } from "effect"
import { copyPathAt, listCopies } from "../../platform/sql/backup/Copies.ts"
import { backUpDatabase } from "../../platform/sql/backup/Requests.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"

const backupInterval = Duration.minutes(10)

/** Makes a copy whenever the newest one is older than the interval. A failure raises an alarm, and is tried again. */
export const keepBackups = Effect.fnUntraced(function*(file: string): Effect.fn.Return<never, never, Alarms> {
  const alarms = yield* Alarms
  while (true) {
    const now = yield* Clock.currentTimeMillis
    const copies = yield* Effect.promise(() => listCopies(file))
    const oldestRecent = copyPathAt(file, now - Duration.toMillis(backupInterval))
    const hasRecentCopy = copies.some((copy) => oldestRecent < copy && copy <= copyPathAt(file, now))
    const failure = hasRecentCopy ? undefined : yield* Effect.match(backUpDatabase(file), {
      onSuccess: () => undefined,
      onFailure: ({ reason }) => ({ _tag: "BackupSkipped" as const, file, reason })
    })
    yield* alarms.observe("the backups", failure)
    yield* Effect.sleep("1 minute")
  }
})
