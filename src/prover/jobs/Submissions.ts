/**
 * Stores new jobs, and requeues known ones that are requested again.
 */
import { Effect } from "effect"
import { jsonRows } from "../../platform/sql/JsonRows.ts"
import type { Database } from "../store/Database.ts"
import { inOneTrip } from "../store/OneTrip.ts"
import { forgetRows, hasEnded, hashOf, putBlobs } from "./JobRows.ts"
import { type JobSpec, JobState } from "./Jobs.ts"
import type { Transaction } from "./Transaction.ts"

/** Serialises submissions over all hosts. If two hosts submitted the same new job at the same time, its input would be counted twice. */
const submissionLock = 0x6c69676e

export const lockSubmissions = ({ dialect, sql }: Database["Service"]) =>
  dialect === "postgres" ? sql`SELECT pg_advisory_xact_lock(${submissionLock})` : Effect.void

/**
 * Deletes held jobs whose state is invalid, because they would never change again. So it does with jobs that are now
 * wanted with other keys: an id does not name the keys, and after an upgrade no host has the old ones.
 */
const forgetLost = Effect.fnUntraced(function*({ rows, sql }: Transaction, specs: ReadonlyArray<JobSpec>) {
  const wanted = new Map<string, string>(specs.map(({ id, requires }) => [id, requires.proofSystem]))
  const lost = [...rows.values()].filter(({ id, proof_system: system, state }) => {
    return !JobState.literals.includes(state) || (state !== "running" && (wanted.get(id) ?? system) !== system)
  }).map(({ id }) => id)
  if (lost.length === 0) return
  yield* forgetRows(
    sql,
    yield* sql<{ id: string; seq: number; input: string }>`DELETE FROM jobs WHERE ${sql.in("id", lost)}
    RETURNING id, CAST(seq AS float8) AS seq, input`
  )
  for (const id of lost) rows.delete(id)
})

/** Stores jobs and returns the new ones. The transaction must hold the known ones. */
export const submit = Effect.fnUntraced(function*(transaction: Transaction, database: Database["Service"], specs: ReadonlyArray<JobSpec>) {
  const { now, sql } = database
  yield* forgetLost(transaction, specs)
  const wanted = new Map<string, JobSpec>()
  for (const spec of specs) {
    const known = wanted.get(spec.id)
    if (known === undefined || known.priority < spec.priority) wanted.set(spec.id, spec)
  }
  const fresh: Array<JobSpec> = []
  const wantedAgain: Array<{ readonly id: string; readonly priority: number }> = []
  const sooner: Array<{ readonly id: string; readonly priority: number }> = []
  for (const spec of wanted.values()) {
    const row = transaction.rows.get(spec.id)
    if (row === undefined) fresh.push(spec)
    else if (row.state === "cancelled") wantedAgain.push({ id: row.id, priority: Math.max(row.priority, spec.priority) })
    else if (!hasEnded(row.state) && row.priority < spec.priority) sooner.push({ id: row.id, priority: spec.priority })
  }

  if (fresh.length > 0) {
    const inputs = fresh.map(({ input }) => ({ hash: hashOf(input), bytes: input }))
    const rows = fresh.map(({ id, kind, priority, requires: { cores, memory, proofSystem }, size, subject }, at) => ({
      id,
      kind,
      subject,
      size,
      proof_system: proofSystem,
      cores,
      memory,
      priority,
      input: inputs[at]!.hash
    }))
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
    yield* inOneTrip(database, [
      putBlobs(sql, inputs),
      sql`INSERT INTO jobs (id, kind, subject, size, proof_system, cores, memory, priority, input, state, reason, submitted_at)
        SELECT id, kind, subject, size, proof_system, cores, memory, priority, input, 'ready', '', ${yield* now}
        FROM ${jsonRows(sql, columns, rows)} WHERE true ON CONFLICT (id) DO NOTHING`
    ])
    transaction.noteReady(fresh)
  }
  if (wantedAgain.length > 0) {
    yield* sql`UPDATE jobs SET state = 'ready', reason = '', priority = given.priority
      FROM ${jsonRows(sql, { id: "text", priority: "int4" }, wantedAgain)} WHERE jobs.id = given.id`
    transaction.noteReady()
  }
  if (sooner.length > 0) {
    yield* sql`UPDATE jobs SET priority = given.priority FROM ${jsonRows(sql, { id: "text", priority: "int4" }, sooner)} WHERE jobs.id = given.id`
  }
  return fresh.map(({ id }) => id)
})
