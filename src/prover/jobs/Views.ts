/**
 * The operator's view of jobs and hosts (ND-5).
 */
import { Effect, Option } from "effect"
import type { Database } from "../store/Database.ts"
import { jsonRows } from "../../platform/sql/JsonRows.ts"
import { fromRow, type SpecRow, specColumns, specFields } from "./JobRows.ts"
import { type Attempt, type Capabilities, Job, JobId, type JobSpec, type JobState } from "./Jobs.ts"
import { canDo, memoryOn, type Requirements } from "./HostChoice.ts"
import { hostViews } from "./HostSessions.ts"

/** Says what the hosts lack to do a job. Returns undefined if one of them can do it. */
export const missingFor = (job: Requirements, hosts: ReadonlyArray<Capabilities>): string | undefined => {
  const { requires: { cores, proofSystem }, size } = job
  if (hosts.length === 0) return "no host is there to do it"
  const proving = hosts.filter(({ proofSystems }) => proofSystems.includes(proofSystem))
  if (proving.length === 0) return `no host has the proof system ${proofSystem}`
  const sized = proving.filter(({ sizes }) => sizes.includes(size))
  if (sized.length === 0) return `no host with ${proofSystem} takes ${size} jobs`
  const most = (of: (can: Capabilities) => number) => Math.max(...sized.map(of))
  if (most((can) => can.cores) < cores)
    return `it needs ${cores} cores, and the largest host has ${most((can) => can.cores)}`
  const memory = memoryOn(sized.find((can) => can.memory === most((each) => each.memory))!, job)
  if (sized.every((can) => can.memory < memoryOn(can, job)))
    return `it needs ${memory} MiB of memory, and the largest host has ${most((can) => can.memory)}`
  return sized.some((can) => canDo(can, job))
    ? undefined
    : `no host has both ${cores} cores and ${memory} MiB of memory`
}

interface JobRow extends SpecRow {
  readonly state: JobState
  readonly reason: string
  readonly submitted_at: number
}

/** Reads the capabilities of all hosts that are not draining. */
const routable = (database: Database["Service"]) =>
  Effect.map(hostViews(database), (hosts) => hosts.filter(({ view }) => !view.draining).map(({ view }) => view.can))

/** Adds attempts to rows of jobs. */
const readJobs = Effect.fnUntraced(function*(database: Database["Service"], rows: ReadonlyArray<JobRow>) {
  const { sql } = database
  const ids = rows.map(({ id }) => ({ id }))
  const attempts = yield* sql<
    Attempt & { readonly job: string; readonly started_at: number; readonly ended_at: number | null }
  >`
    SELECT a.job, a.number, a.host, a.started_at, a.ended_at, a.outcome, a.reason
    FROM ${jsonRows(sql, { id: "text" }, ids)} JOIN job_attempts a ON a.job = given.id ORDER BY a.job, a.number`
  const hosts = rows.some(({ state }) => state === "ready") ? yield* routable(database) : []
  const attemptsOf = Map.groupBy(attempts, ({ job }) => job)
  const found = yield* Effect.forEach(rows, (row) => fromRow(database, "jobs", row.id, () => {
    const fields = specFields(row)
    return new Job({
      ...fields,
      state: row.state,
      reason: row.state === "ready" ? missingFor(fields, hosts) ?? "" : row.reason,
      submittedAt: row.submitted_at,
      attempts: (attemptsOf.get(row.id) ?? []).map(({ ended_at, host, number, outcome, reason, started_at }) => ({
        number,
        host,
        startedAt: started_at,
        endedAt: ended_at,
        outcome,
        reason
      }))
    })
  }))
  return found.flatMap(Option.toArray)
})

/** The newest jobs in some states. */
export const listJobs = Effect.fnUntraced(
  function*(
    database: Database["Service"],
    { most, states }: { readonly states: ReadonlyArray<JobState>; readonly most: number }
  ) {
    const { sql } = database
    const rows = yield* sql<JobRow>`SELECT ${specColumns(sql)}, state, reason, submitted_at FROM jobs WHERE ${
      sql.in("state", states)
    } ORDER BY seq DESC LIMIT ${most}`
    return yield* readJobs(database, rows)
  }
)

export const getJob = Effect.fnUntraced(function*(database: Database["Service"], job: string) {
  const { sql } = database
  const rows = yield* sql<JobRow>`SELECT ${specColumns(sql)}, state, reason, submitted_at FROM jobs WHERE id = ${job}`
  return Option.fromNullishOr((yield* readJobs(database, rows))[0])
})

/** The maximum number of jobs to list as unroutable. */
const maxUnroutable = 100

/** Reads the number of jobs in each state, the hosts, and up to `maxUnroutable` ready jobs that no host can do. */
export const viewJobs = Effect.fnUntraced(function*(database: Database["Service"]) {
  const { sql } = database
  const counted = yield* sql<
    { state: JobState; count: number }
  >`SELECT state, CAST(count(*) AS INTEGER) AS count FROM jobs GROUP BY state`
  const counts: Record<JobState, number> = { ready: 0, running: 0, done: 0, cancelled: 0, quarantined: 0 }
  for (const { count, state } of counted) if (state in counts) counts[state] = count
  const hosts = yield* hostViews(database)
  const can = hosts.filter(({ view }) => !view.draining).map(({ view }) => view.can)
  const kinds = yield* sql<
    { kind: string; size: string; proof_system: string; cores: number; memory: number }
  >`SELECT DISTINCT kind, size, proof_system, cores, memory
    FROM jobs WHERE state = 'ready'`
  const unroutable: Array<{ readonly job: JobId; readonly missing: string }> = []
  for (const { cores, kind, memory, proof_system, size } of kinds) {
    const missing = missingFor({
      kind,
      size: size as JobSpec["size"],
      requires: { proofSystem: proof_system, cores, memory }
    }, can)
    if (missing === undefined || unroutable.length >= maxUnroutable) continue
    const jobs = yield* sql<
      { id: string }
    >`SELECT id FROM jobs WHERE state = 'ready' AND size = ${size} AND proof_system = ${proof_system}
      AND kind = ${kind} AND cores = ${cores} AND memory = ${memory} ORDER BY seq LIMIT ${
        maxUnroutable - unroutable.length
      }`
    for (const { id } of jobs) if (id !== "") unroutable.push({ job: JobId.make(id), missing })
  }
  return { counts, hosts, unroutable }
})
