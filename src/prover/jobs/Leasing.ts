/**
 * Leases ready jobs to hosts that can do them, the most urgent first.
 */
import { Effect, Option } from "effect"
import type { SqlError, Statement } from "effect/sql"
import type { Database } from "../store/Database.ts"
import { jsonRows } from "../../platform/sql/JsonRows.ts"
import type { Room } from "./HostChoice.ts"
import { forgetRows, type InputRow, inputColumns, specOf } from "./JobRows.ts"
import type { Capabilities, JobSpec, Lease } from "./Jobs.ts"
import { whyGivenUp } from "./Quarantine.ts"
import { type Chooser, chooseAndReleaseJobs } from "./Takeovers.ts"
import type { Transaction } from "./Transaction.ts"

export interface Take {
  readonly _tag: "Take"
  readonly session: string
  readonly host: string
  readonly can: Capabilities
  readonly most: number
  readonly holds: (lease: Lease) => boolean
  /** Whether the caller still waits for the lease. */
  readonly wanted: () => boolean
  /**
   * Returns what the host needs to choose among jobs. Undefined while it can simply take the most urgent ones: it is
   * the only host, or the hosts are about equally fast and this one lacks nothing and has not failed recently.
   */
  readonly chooser: () => Chooser | undefined
  /**
   * Returns what the host can begin at once. Undefined for the only host, whose jobs could not begin elsewhere either.
   */
  readonly room: () => Room | undefined
}

interface Claiming extends Take {
  /** The positions of the only jobs to claim. Default: any. */
  readonly only?: ReadonlyArray<number> | undefined
  readonly within?: Room | undefined
}

interface ClaimedRow extends InputRow {
  readonly attempts: number
  readonly troubles: number
  readonly position: number
}

interface Claimed extends ClaimedRow {
  readonly spec: JobSpec
}

const columnsOfClaim = (database: Database["Service"]) =>
  database.sql`${inputColumns(database.sql)}, attempts, troubles, CAST(seq AS float8) AS position`

/** The rows that can be read, each with its job. */
const readable = (
  database: Database["Service"],
  rows: ReadonlyArray<ClaimedRow>
): Effect.Effect<ReadonlyArray<Claimed>, SqlError.SqlError> =>
  Effect.map(
    Effect.forEach(rows, (row) => Effect.map(specOf(database, row), Option.map((spec): Claimed => ({ ...row, spec })))),
    (found) => found.flatMap(Option.toArray)
  )

/** Converts claimed rows to leases, the most urgent first. */
const leasesOf = (rows: ReadonlyArray<Claimed>): ReadonlyArray<Lease> =>
  [...rows].sort((left, right) => right.priority - left.priority || left.position - right.position)
    .map(({ attempts, spec }) => ({ job: spec.id, attempt: attempts, spec }))

/**
 * The maximum number of a job's attempts. A larger number is damaged, and the next one might not fit into its column.
 */
const maxAttemptNumber = 1_000_000_000

/** Returns the SQL condition for the jobs that a host has room to begin at once. */
const fitting = (room: Room | undefined): string => {
  if (room === undefined) return "true"
  return `CASE WHEN kind = 'submission' THEN ${room.forL1} ELSE ${room.workers > 0} END`
}

/** Returns the SQL condition for the jobs that a host has the memory for. */
const fitsMemory = ({ sql }: Database["Service"], { memory, memoryFor = {} }: Capabilities): Statement.Fragment => {
  const own = Object.entries(memoryFor).flatMap(([system, kinds]) =>
    Object.entries(kinds).map(([kind, needed]) =>
      sql`WHEN proof_system = ${system} AND kind = ${kind} THEN ${sql.literal(String(needed <= memory))}`
    )
  )
  const usual = sql`memory <= ${memory}`
  return own.length === 0 ? usual : sql`CASE ${sql.join(" ", false)(own)} ELSE ${usual} END`
}

/** Builds the statement that marks the most urgent ready jobs that a host can do as running. */
const claim = (database: Database["Service"], { can, most, only, session, within }: Claiming) => {
  const { dialect, sql } = database
  const shared = dialect === "postgres"
  // A session that has expired gets no more jobs, and cannot expire while it gets one.
  const alive = sql`(SELECT 1 FROM job_hosts WHERE session = ${session} ${sql.literal(shared ? "FOR KEY SHARE" : "")})`
  const ready = sql`SELECT seq FROM jobs WHERE state = 'ready' AND ${alive} = 1 AND ${
    sql.in("proof_system", can.proofSystems)
  } AND ${sql.in("size", can.sizes)}
    AND ${sql.literal(fitting(within))} AND cores <= ${can.cores} AND ${fitsMemory(database, can)} ${
      only ? sql`AND ${sql.in("seq", only)}` : sql.literal("")
    } ORDER BY priority DESC, seq LIMIT ${most}`
  // An array is evaluated once. For a table, the query plan might do so for every row.
  const chosen = shared ? sql`seq = ANY(ARRAY(${ready} FOR UPDATE SKIP LOCKED))` : sql`seq IN (${ready})`
  return sql<ClaimedRow>`UPDATE jobs SET state = 'running', session = ${session},
    attempts = CASE WHEN attempts < ${maxAttemptNumber} THEN attempts + 1 ELSE 1 END WHERE ${chosen} RETURNING ${
      columnsOfClaim(database)
    }`
}

/**
 * Records the attempts that start with a claim. One with the same number may exist if a job's row was lost or damaged.
 */
const beginAttempts = (
  { sql }: Database["Service"],
  { host, session }: Take,
  now: Statement.Fragment,
  claimed: Statement.Fragment
) => sql`INSERT INTO job_attempts (job, number, session, host, started_at, outcome, reason)
    SELECT given.job, given.number, ${session}, ${host}, ${now}, 'running', '' FROM ${claimed} WHERE true
    ON CONFLICT (job, number) DO UPDATE SET session = excluded.session, host = excluded.host, started_at = excluded.started_at, ended_at = NULL,
      outcome = excluded.outcome, reason = excluded.reason`

/**
 * Claims jobs and, except for troubled ones, records their attempts in one round trip. SQLite has no such statements
 * and needs none.
 */
const claimAndBegin = (database: Database["Service"], asked: Claiming, now: Statement.Fragment) => {
  const { dialect, sql } = database
  if (dialect === "sqlite") return claim(database, asked)
  const untroubled = sql`(SELECT id AS job, attempts AS number FROM claimed WHERE troubles = 0) AS given`
  return sql<ClaimedRow>`WITH claimed AS (${claim(database, asked)}), begun AS (${
    beginAttempts(database, asked, now, untroubled)
  }) SELECT * FROM claimed`
}

/**
 * Quarantines jobs that must not be retried, and deletes those that cannot be read. A caller that needs a deleted job
 * submits it again.
 */
const removeUnfitJobs = Effect.fnUntraced(
  function*(transaction: Transaction, database: Database["Service"], rows: ReadonlyArray<ClaimedRow>) {
    const { sql } = database
    const jobs = yield* readable(database, rows)
    if (jobs.length < rows.length) {
      const lost = rows.filter(({ position }) => !jobs.some((job) => job.position === position))
      for (const { id } of lost) transaction.noteEnded(id)
      yield* forgetRows(
        sql,
        yield* sql<{ id: string; seq: number; input: string }>`DELETE FROM jobs
      WHERE ${sql.in("seq", lost.map(({ position }) => position))} RETURNING id, CAST(seq AS float8) AS seq, input`
      )
    }
    const fit: Array<Claimed> = []
    for (const row of jobs) {
      const why = row.troubles === 0 ? Option.none<string>() : yield* whyGivenUp(sql, row.id)
      if (Option.isNone(why)) fit.push(row)
      else {
        yield* sql`UPDATE jobs SET state = 'quarantined', reason = ${why.value}, attempts = attempts - 1 WHERE id = ${row.id}`
        transaction.noteEnded(row.id)
      }
    }
    return fit
  }
)

/** Takes leases for a host. Returns none if there is no job that it can do. */
export const take = Effect.fnUntraced(function*(transaction: Transaction, database: Database["Service"], asked: Take) {
  const { dialect, sql } = database
  const now = yield* database.now
  const chooser = asked.chooser()
  const only = chooser && (yield* chooseAndReleaseJobs(transaction, database, chooser, asked.most))
  if (only?.length === 0) return []
  const within = chooser === undefined ? asked.room() : undefined
  const most = Math.min(asked.most, Math.max(within?.workers ?? Infinity, 1))
  const taken: Array<Claimed> = []
  for (let more = most; more > 0; more = most - taken.length) {
    const claimed = yield* claimAndBegin(database, { ...asked, most: more, only, within }, now)
    const fit = yield* removeUnfitJobs(transaction, database, claimed)
    taken.push(...fit)
    if (fit.length === claimed.length) break
  }
  if (taken.length === 0) return []
  const unbegun = taken.filter(({ troubles }) => dialect === "sqlite" || troubles > 0).map((row) => ({
    job: row.id,
    number: row.attempts
  }))
  if (unbegun.length > 0)
    yield* beginAttempts(database, asked, now, jsonRows(sql, { job: "text", number: "int4" }, unbegun))
  return leasesOf(taken)
})

/** The leases of a session, according to the database. */
export const heldBy = Effect.fnUntraced(function*(database: Database["Service"], session: string) {
  const rows = yield* database.sql<ClaimedRow>`SELECT ${
    columnsOfClaim(database)
  } FROM jobs WHERE state = 'running' AND session = ${session}`
  return leasesOf(yield* readable(database, rows))
})

export const leaseKey = ({ attempt, job }: { readonly job: string; readonly attempt: number }): string =>
  `${attempt} ${job}`
