/**
 * Applies `HostChoice.ts` to the tables: reads the open jobs, and takes those that a host has chosen from their
 * holders.
 */
import { Effect } from "effect"
import type { SqlError } from "effect/sql"
import { uptime } from "../../platform/time/Uptime.ts"
import type { Database } from "../store/Database.ts"
import { chooseJobs, type FreeHost, type OpenJob, type OtherHost } from "./HostChoice.ts"
import { type SpecRow, specColumns } from "./JobRows.ts"
import type { JobSize } from "./Jobs.ts"
import type { Transaction } from "./Transaction.ts"

/** The reason of an attempt that ended because a faster host took its job. */
export const takenOver = "a faster host took it over"

/** A host that waits for jobs beside much faster or slower ones, or after a failure. */
export interface Chooser extends Pick<FreeHost, "can" | "free" | "session"> {
  readonly others: ReadonlyArray<OtherHost>
  /** The uptime since which a worker has waited. */
  readonly idleSince: number
}

interface OpenRow extends SpecRow {
  readonly position: number
  readonly holder: string | null
  readonly attempts: number
  readonly troubles: number
  readonly age: number
}

interface StoredJob extends OpenJob, Pick<OpenRow, "attempts" | "id" | "position"> {}

/** The maximum number of open jobs to read. The planner asks for about as many as the hosts have workers. */
const maxOpenJobs = 4_096

/** Reads up to 4,096 ready or running jobs, the most urgent first, with holder, age and failures by session. */
const openJobs = Effect.fnUntraced(function*(database: Database["Service"]) {
  const { sql } = database
  const begun =
    sql`SELECT started_at FROM job_attempts a WHERE a.job = jobs.id AND a.number = jobs.attempts AND a.outcome = 'running'`
  const rows = yield* sql<OpenRow>`SELECT ${specColumns(sql)}, attempts, troubles, CAST(seq AS float8) AS position,
    CASE WHEN state = 'running' THEN session END AS holder, CAST(${yield* database
      .now} - coalesce((${begun}), submitted_at) AS float8) AS age
    FROM jobs WHERE state = 'ready' OR state = 'running' ORDER BY priority DESC, seq LIMIT ${maxOpenJobs}`
  const failed = yield* sql<{ job: string; session: string; count: number; own: number }>`SELECT a.job, a.session,
      CAST(count(*) AS INTEGER) AS count, CAST(count(*) FILTER (WHERE a.outcome = 'failed') AS INTEGER) AS own
    FROM jobs j JOIN job_attempts a ON a.job = j.id
    WHERE (j.state = 'ready' OR j.state = 'running') AND a.number > j.forgiven AND a.outcome IN ('failed', 'returned')
    GROUP BY a.job, a.session`
  const failuresOf = Map.groupBy(failed, ({ job }) => job)
  return rows.map(({ cores, holder, memory, proof_system, size, ...row }): StoredJob => ({
    ...row,
    holder: holder ?? undefined,
    failures: new Map(failuresOf.get(row.id)?.map(({ count, session }) => [session, count])),
    ownFailures: new Map(failuresOf.get(row.id)?.map(({ own, session }) => [session, own])),
    size: size as JobSize,
    requires: { proofSystem: proof_system, cores, memory }
  }))
})

/**
 * Makes a running job ready, unless its attempt has ended meanwhile. Waiting for a locked job could cause a deadlock.
 */
const release = Effect.fnUntraced(function*(transaction: Transaction, database: Database["Service"], job: StoredJob) {
  const { dialect, sql } = database
  const held = sql`SELECT seq FROM jobs WHERE id = ${job.id} AND state = 'running' AND attempts = ${job.attempts}
    ${sql.literal(dialect === "postgres" ? "FOR UPDATE SKIP LOCKED" : "")}`
  const [released] = yield* sql<
    { session: string }
  >`UPDATE jobs SET state = 'ready' WHERE seq = (${held}) RETURNING session`
  if (released === undefined) return
  yield* sql`UPDATE job_attempts SET outcome = 'cancelled', reason = ${takenOver}, ended_at = ${yield* database.now}
    WHERE job = ${job.id} AND number = ${job.attempts}`
  transaction.revoke(released)
  transaction.noteReady()
})

/**
 * Chooses a host's next jobs, takes them from their slower holders if they are running, and returns their positions for
 * the claim.
 */
export const chooseAndReleaseJobs = Effect.fnUntraced(function*(
  transaction: Transaction,
  database: Database["Service"],
  { idleSince, others, ...host }: Chooser,
  most: number
): Effect.fn.Return<ReadonlyArray<number>, SqlError.SqlError> {
  const me = { ...host, idleFor: (yield* uptime) - idleSince }
  const chosen = chooseJobs(me, others, yield* openJobs(database)).slice(0, most)
  for (const job of chosen) if (job.holder !== undefined) yield* release(transaction, database, job)
  return chosen.map(({ position }) => position)
})
