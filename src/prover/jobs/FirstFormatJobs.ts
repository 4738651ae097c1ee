/**
 * Lists the jobs that revision f19dd54 stored. Its tables are only read.
 */
import { Effect, type Redacted, Schema, Struct } from "effect"
import { readUntouched } from "../../platform/formats/SqliteFormat.ts"
import { SqliteOpenError } from "../../platform/sql/Sqlite.ts"
import { type DatabaseUnusable, queryUntouched } from "../store/PostgresDatabase.ts"
import { Attempt, Job, JobId, JobSize, JobState } from "./Jobs.ts"

/** Only a job of the first format can be `blocked`: it waited for the jobs that it `needs`. */
export const ListedState = Schema.Literals([...JobState.literals, "blocked"])
export type ListedState = typeof ListedState.Type

/** A job of any format. */
export const ListedJob = Schema.Struct({ ...Job.fields, state: ListedState, needs: Schema.Array(JobId) })
export type ListedJob = typeof ListedJob.Type

/** A job of today needs no other one. */
export const listed = (job: Job): ListedJob => ({ ...job, needs: [] })

export interface JobFilter {
  readonly states: ReadonlyArray<ListedState>
  readonly most: number
}

const JobRow = Schema.Struct({
  id: JobId,
  kind: Schema.String,
  subject: Schema.String,
  size: JobSize,
  proofSystem: Schema.String,
  cores: Schema.Int,
  memory: Schema.Int,
  priority: Schema.Int,
  needs: Schema.fromJsonString(Schema.Array(JobId)),
  state: ListedState,
  reason: Schema.String,
  submittedAt: Schema.Finite
})
const AttemptRow = Schema.Struct({ ...Attempt.fields, job: JobId })

const decodeRows = Schema.decodeUnknownSync(Schema.Tuple([Schema.Array(JobRow), Schema.Array(AttemptRow)]))

const queriesFor = ({ most, states }: JobFilter): ReadonlyArray<string> => {
  const chosen = `FROM jobs WHERE state IN ('${states.join("', '")}') ORDER BY seq DESC LIMIT ${most}`
  return [
    `SELECT id, kind, subject, size, proof_system AS "proofSystem", cores, memory, priority, needs, state, reason,
      submitted_at AS "submittedAt" ${chosen}`,
    `SELECT job, number, host, started_at AS "startedAt", ended_at AS "endedAt", outcome, reason
      FROM job_attempts WHERE job IN (SELECT id ${chosen}) ORDER BY number`
  ]
}

const jobsOf = (results: unknown): ReadonlyArray<ListedJob> => {
  const [jobs, attempts] = decodeRows(results)
  const attemptsOf = Map.groupBy(attempts, ({ job }) => job)
  return jobs.map(({ cores, memory, proofSystem, ...job }) => ({
    ...job,
    requires: { proofSystem, cores, memory },
    reason: job.state === "blocked" ? `it waits for ${job.needs.join(", ")}` : job.reason,
    attempts: (attemptsOf.get(job.id) ?? []).map((attempt) => Struct.omit(attempt, ["job"]))
  }))
}

/** The newest jobs in a node's file. */
export const firstJobsInFile = (
  filename: string,
  filter: JobFilter
): Effect.Effect<ReadonlyArray<ListedJob>, SqliteOpenError> =>
  Effect.try({
    try: () => jobsOf(readUntouched(filename, (db) => queriesFor(filter).map((query) => db.prepare(query).all()))),
    catch: (cause) => new SqliteOpenError({ filename, reason: "Corrupt", cause })
  })

/** The newest jobs of an operator's hosts. */
export const firstJobsInPostgres = (
  url: Redacted.Redacted<string>,
  filter: JobFilter
): Effect.Effect<ReadonlyArray<ListedJob>, DatabaseUnusable> =>
  Effect.map(queryUntouched(url, queriesFor(filter)), jobsOf)
