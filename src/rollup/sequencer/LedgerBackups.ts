/**
 * Keeps recent backups of a sequencer's ledger.
 */
import { Clock, Effect } from "effect"
import { stat } from "node:fs/promises"
import { explainUnrelated, relateCopies } from "../../platform/sql/backup/Ancestry.ts"
import { listCopies, timeOfCopy } from "../../platform/sql/backup/Copies.ts"
import { backUpDatabase } from "../../platform/sql/backup/Requests.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { uptime } from "../../platform/time/Uptime.ts"

/**
 * Returns the milliseconds between two backups of a ledger: ten minutes for each 200 MB, at least ten minutes and at
 * most a day. So a growing ledger does not write ever more to the disk.
 */
export const backupIntervalMillis = (ledgerBytes: number): number =>
  Math.min(Math.max(ledgerBytes / 200e6, 1) * 600_000, 24 * 3_600_000)

/** Makes a copy whenever the newest one is older than the interval. A failure raises an alarm, and is tried again. */
export const keepBackups = Effect.fnUntraced(function*(file: string): Effect.fn.Return<never, never, Alarms> {
  const alarms = yield* Alarms
  /** The uptime of this process's last copy. A copy's name may be in the future, after the clock was set back. */
  let copiedAt = -Infinity
  const logged = new Set<string>()
  const logUnrelated = Effect.fnUntraced(function*(newest: string): Effect.fn.Return<void> {
    const { unrelated } = yield* Effect.promise(() => relateCopies(file, newest))
    for (const copy of new Set(unrelated).difference(logged)) {
      logged.add(copy)
      yield* Effect.logWarning(explainUnrelated(file, copy))
    }
  })
  while (true) {
    const now = yield* Clock.currentTimeMillis
    const began = yield* uptime
    const interval = backupIntervalMillis(yield* Effect.promise(() => stat(file).then(({ size }) => size, () => 0)))
    const newestAge = now - timeOfCopy((yield* Effect.promise(() => listCopies(file))).at(-1) ?? "")
    const hasRecentCopy = copiedAt === -Infinity ? newestAge >= 0 && newestAge < interval : began - copiedAt < interval
    const failure = hasRecentCopy ? undefined : yield* Effect.match(Effect.tap(backUpDatabase(file), logUnrelated), {
      onSuccess: () => void (copiedAt = began),
      onFailure: ({ reason }) => ({ _tag: "BackupSkipped" as const, file, reason })
    })
    yield* alarms.observe("the backups", failure)
    yield* Effect.sleep("1 minute")
  }
})
