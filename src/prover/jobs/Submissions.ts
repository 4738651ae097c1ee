/**
 * Stores new jobs, and brings known ones up to date with the newest request.
 *
 * A job's id identifies what is proven, but not the witness, the keys or the memory. Each of them can change while the
 * job is stored, and the stored job could then fail for ever, or wait for a host that will never come.
 */
import { Effect } from "effect"
import { jsonRows } from "../../platform/sql/JsonRows.ts"
import type { Database } from "../store/Database.ts"
import { inOneTrip } from "../store/OneTrip.ts"
import { dropBlobs, forgetRows, hasEnded, hashOf, putBlobs } from "./JobRows.ts"
import { type JobSpec, JobState } from "./Jobs.ts"
import type { JobRow, Transaction } from "./Transaction.ts"

/**
 * The key of the Postgres advisory lock that serialises submissions over all hosts. If two hosts submitted the same new
 * job at the same time, its input would be counted twice.
 */
const submissionLock = 0x6c69676e

export const lockSubmissions = ({ dialect, sql }: Database["Service"]) =>
  dialect === "postgres" ? sql`SELECT pg_advisory_xact_lock(${submissionLock})` : Effect.void

const columns = {
  id: "text",
  kind: "text",
  subject: "text",
  size: "text",
  proof_system: "text",
  cores: "int4",
  memory: "int4",
  priority: "int4",
  input: "text"
} as const

/** A requested job, with its row. */
const requestOf = (spec: JobSpec) => {
  const { id, input, kind, priority, requires: { cores, memory, proofSystem }, size, subject } = spec
  const hash = hashOf(input)
  const row = { id, kind, subject, size, proof_system: proofSystem, cores, memory, priority, input: hash }
  return { spec, row, blob: { hash, bytes: input } }
}
type Request = ReturnType<typeof requestOf>

/**
 * Whether a request replaces the stored job. A result stays as long as the keys do. So does a first attempt that is
 * running: a ledger may encode a right witness differently each time, and hours of work would be lost for nothing.
 */
const isOutdated = (stored: JobRow, { row }: Request): boolean => {
  if (stored.proof_system !== row.proof_system) return true
  if (stored.state === "done" || (stored.state === "running" && stored.attempts === 1)) return false
  return (["input", "size", "cores", "memory"] as const).some((column) => stored[column] !== row[column])
}

/** Deletes held jobs whose state is invalid, because they would never change again. */
const forgetLost = Effect.fnUntraced(function*({ rows, sql }: Transaction) {
  const lost = [...rows.values()].filter(({ state }) => !JobState.literals.includes(state)).map(({ id }) => id)
  if (lost.length === 0) return
  yield* forgetRows(
    sql,
    yield* sql<{ id: string; seq: number; input: string }>`DELETE FROM jobs WHERE ${sql.in("id", lost)}
    RETURNING id, CAST(seq AS float8) AS seq, input`
  )
  for (const id of lost) rows.delete(id)
})

/** Stores new jobs as `ready`, with their inputs, in one round trip. An existing job's row is left unchanged. */
const insert = Effect.fnUntraced(function*(database: Database["Service"], fresh: ReadonlyArray<Request>) {
  const { now, sql } = database
  yield* inOneTrip(database, [
    putBlobs(sql, fresh.map(({ blob }) => blob)),
    sql`INSERT INTO jobs (id, kind, subject, size, proof_system, cores, memory, priority, input, state, reason, submitted_at)
      SELECT id, kind, subject, size, proof_system, cores, memory, priority, input, 'ready', '', ${yield* now}
      FROM ${jsonRows(sql, columns, fresh.map(({ row }) => row))} WHERE true ON CONFLICT (id) DO NOTHING`
  ])
})

/** Gives stored jobs their new input and requirements. Their attempts stay on record, but no longer count. */
const replace = Effect.fnUntraced(function*(transaction: Transaction, requests: ReadonlyArray<Request>) {
  const { sql } = transaction
  const stored = requests.map(({ row }) => transaction.rows.get(row.id)!)
  for (const row of stored.filter(({ state }) => state === "running")) {
    transaction.revoke(row)
    transaction.endAttempt(row, "cancelled", "the job has changed", { state: "ready" })
  }
  yield* transaction.flush()
  yield* putBlobs(sql, requests.map(({ blob }) => blob))
  yield* sql`UPDATE jobs SET size = given.size, proof_system = given.proof_system, cores = given.cores,
      memory = given.memory, priority = given.priority, input = given.input, state = 'ready', reason = '',
      forgiven = attempts, troubles = 0, success_at = NULL, ended_by = NULL
    FROM ${jsonRows(sql, columns, requests.map(({ row }) => row))} WHERE jobs.id = given.id`
  yield* sql`DELETE FROM job_outputs WHERE ${sql.in("seq", stored.map(({ seq }) => seq))}`
  yield* dropBlobs(sql, stored.map(({ input }) => input))
})

/** Stores jobs and returns the new ones. The transaction must hold the known ones. */
export const submit = Effect.fnUntraced(function*(
  transaction: Transaction,
  database: Database["Service"],
  specs: ReadonlyArray<JobSpec>
) {
  const { sql } = database
  yield* forgetLost(transaction)
  const wanted = new Map<string, JobSpec>()
  for (const spec of specs) {
    const known = wanted.get(spec.id)
    if (known === undefined || known.priority < spec.priority) wanted.set(spec.id, spec)
  }
  const fresh: Array<Request> = []
  const changed: Array<Request> = []
  const wantedAgain: Array<{ readonly id: string; readonly priority: number }> = []
  const sooner: Array<{ readonly id: string; readonly priority: number }> = []
  for (const request of [...wanted.values()].map(requestOf)) {
    const { id, priority } = request.row
    const stored = transaction.rows.get(id)
    if (stored === undefined) fresh.push(request)
    else if (isOutdated(stored, request)) changed.push(request)
    else if (stored.state === "cancelled") wantedAgain.push({ id, priority: Math.max(stored.priority, priority) })
    else if (!hasEnded(stored.state) && stored.priority < priority) sooner.push({ id, priority })
  }

  if (fresh.length > 0) yield* insert(database, fresh)
  if (changed.length > 0) yield* replace(transaction, changed)
  if (fresh.length + changed.length > 0) transaction.noteReady([...fresh, ...changed].map(({ spec }) => spec))
  if (wantedAgain.length > 0) {
    yield* sql`UPDATE jobs SET state = 'ready', reason = '', priority = given.priority
      FROM ${jsonRows(sql, { id: "text", priority: "int4" }, wantedAgain)} WHERE jobs.id = given.id`
    transaction.noteReady()
  }
  if (sooner.length > 0) {
    yield* sql`UPDATE jobs SET priority = given.priority
      FROM ${jsonRows(sql, { id: "text", priority: "int4" }, sooner)} WHERE jobs.id = given.id`
  }
  return fresh.map(({ row }) => row.id)
})
