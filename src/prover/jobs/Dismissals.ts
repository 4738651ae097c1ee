/**
 * Cancels, retries and deletes jobs.
 */
import { Effect } from "effect"
import type { Database } from "../store/Database.ts"
import { jsonRows } from "../../platform/sql/JsonRows.ts"
import { forgetRows } from "./JobRows.ts"
import { type JobId, JobUnknown } from "./Jobs.ts"
import { noteSuccesses } from "./Quarantine.ts"
import { Transaction } from "./Transaction.ts"

/** Cancels jobs. Finished and quarantined jobs do not change. */
export const cancel = (
  database: Database["Service"],
  jobs: ReadonlyArray<JobId>,
  reason: string
): Effect.Effect<void> =>
  database.commit(Effect.gen(function*() {
    const transaction = new Transaction(database)
    yield* transaction.hold(jobs)
    for (const row of transaction.rows.values()) {
      const cancelled = { state: "cancelled", reason } as const
      if (row.state === "running") {
        transaction.revoke(row)
        transaction.endAttempt(row, "cancelled", reason, cancelled)
      } else if (row.state === "ready") transaction.change(row, cancelled)
    }
    yield* transaction.flush()
    return { result: undefined, news: transaction.news }
  })).pipe(Effect.orDie)

/**
 * Queues a quarantined or cancelled job again, with its attempts reset. The planner is notified, and reads the job's
 * input again.
 */
export const retry = (database: Database["Service"], job: JobId): Effect.Effect<void, JobUnknown> =>
  database.commit(Effect.gen(function*() {
    const transaction = new Transaction(database)
    yield* transaction.hold([job])
    const row = transaction.rows.get(job)
    if (row === undefined) return { result: false, news: [] }
    if (row.state !== "quarantined" && row.state !== "cancelled") return { result: true, news: [] }
    yield* database
      .sql`UPDATE jobs SET state = 'ready', reason = '', forgiven = attempts, troubles = 0, success_at = NULL WHERE id = ${job}`
    transaction.noteReady()
    return { result: true, news: [...transaction.news, ["revisions", "jobs"] as const] }
  })).pipe(
    Effect.orDie,
    Effect.flatMap((known) => (known ? Effect.void : Effect.fail(new JobUnknown({ job }))))
  )

/** Queues a quarantined job. Its earlier attempts still count, so its next failure quarantines it again. */
export const retryOnce = (database: Database["Service"], job: JobId): Effect.Effect<void> =>
  database.commit(Effect.as(
    database
      .sql`UPDATE jobs SET state = 'ready', reason = '', troubles = 0 WHERE id = ${job} AND state = 'quarantined'`,
    { result: undefined, news: [["jobs-ready", ""] as const] }
  )).pipe(Effect.orDie)

/** Deletes those of the jobs that are done, cancelled or quarantined, with bytes that no other job uses. */
export const forget = (database: Database["Service"], jobs: ReadonlyArray<JobId>): Effect.Effect<void> =>
  database.commit(Effect.gen(function*() {
    const { sql } = database
    const transaction = new Transaction(database)
    yield* transaction.hold(jobs)
    const given = jsonRows(sql, { id: "text" }, jobs.map((id) => ({ id })))
    const gone = yield* sql<{ id: string; seq: number; input: string }>`DELETE FROM jobs
      WHERE id IN (SELECT given.id FROM ${given}) AND state IN ('done', 'cancelled', 'quarantined') RETURNING id, CAST(seq AS float8) AS seq, input`
    if (gone.length === 0) return { result: undefined, news: [] }
    yield* noteSuccesses(sql, jsonRows(sql, { id: "text" }, gone))
    yield* forgetRows(sql, gone)
    return { result: undefined, news: [["jobs-ended", ""]] }
  })).pipe(Effect.orDie)
