/**
 * Keeps backups of a sequencer's ledger, and refuses a ledger that is older than what L1 has.
 *
 * Such a ledger would give the numbers of L1's blocks to other blocks, which L1 could never settle.
 */
import { Clock, Duration, Effect, Schema } from "effect"
import { SqlClient } from "effect/sql"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { readAt, readOne, registryGetters } from "../../chains/l1/contracts/Getters.ts"
import { type L1Client, readL1 } from "../../chains/l1/L1Client.ts"
import { copyMark, copyPathAt, listCopies } from "../../platform/sql/backup/Copies.ts"
import { backUpDatabase } from "../../platform/sql/backup/Requests.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { retryForever } from "../../platform/telemetry/Retry.ts"

const backupInterval = Duration.minutes(10)

/** The ledger lacks blocks that L1 has a checkpoint or a proof of. */
export class LedgerBehindL1 extends Schema.TaggedError<LedgerBehindL1>()("LedgerBehindL1", {
  file: Schema.String,
  newest: Schema.Int,
  onL1: Schema.Int
}) {
  override get message(): string {
    return `the sequencer cannot start: ${this.file} ends at block ${this.newest}, but L1 has block ${this.onL1}. ` +
      "New blocks would fork the chain, so restore a newer copy. Runbook: docs/rollup/sequencer.md#restore-a-backup"
  }
}

/** Reads the highest block of which L1 has a checkpoint or, after a revert, a proof. */
const readNewestOnL1 = ({ deployment }: RollupContracts) =>
  readL1("reading the newest checkpoint", async (client) => {
    const registry = registryGetters(deployment)
    const block = await client.getBlockNumber()
    const { floor, head } = await readAt(client, block, { floor: registry.floor, head: registry.headId })
    const { number } = await readOne(client, block, registry.record(head))
    return Math.max(number, floor)
  })

/**
 * Fails if L1 has a later block than the ledger's newest.
 *
 * If L1 is out of reach, a ledger waits for it if it was restored from a backup, or is empty beside backups of an
 * earlier one. Any other ledger goes on, so that an outage of L1 does not stop the rollup.
 */
export const expectLedgerCurrent = Effect.fnUntraced(function*(
  rollup: RollupContracts,
  file: string,
  { genesis, newest }: Readonly<Record<"genesis" | "newest", number>>
): Effect.fn.Return<void, LedgerBehindL1, L1Client | SqlClient.SqlClient> {
  const sql = yield* SqlClient.SqlClient
  const marks = yield* Effect.orDie(sql`SELECT 1 FROM sqlite_schema WHERE name = ${copyMark}`)
  const isRestored = marks.length > 0
  const reading = readNewestOnL1(rollup)
  const mayBeLost = newest === genesis && (yield* Effect.promise(() => listCopies(file))).length > 0
  const onL1 = isRestored || mayBeLost
    ? yield* retryForever(reading, { what: "compare the ledger with L1", pause: "5 seconds", reportAfter: 0 })
    : yield* Effect.orElseSucceed(reading, () => newest)
  if (onL1 > newest) return yield* new LedgerBehindL1({ file, newest, onL1 })
  if (isRestored) yield* Effect.orDie(sql`DROP TABLE ${sql(copyMark)}`)
})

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
