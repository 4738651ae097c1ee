/**
 * One transaction over jobs. It collects changes and writes them to the jobs' rows at the end, all at once.
 */
import { Effect, Option } from "effect"
import type { SqlClient, Statement } from "effect/sql"
import type { Database, News } from "../store/Database.ts"
import { jsonRows } from "../../platform/sql/JsonRows.ts"
import { inOneTrip } from "../store/OneTrip.ts"
import { putOutputs } from "./JobRows.ts"
import type { AttemptOutcome, JobSpec, JobState } from "./Jobs.ts"
import { whyGivenUp } from "./Quarantine.ts"

/** The columns of a job that reports and submissions look at. */
export interface JobRow {
  readonly id: string
  readonly seq: number
  state: JobState
  reason: string
  readonly priority: number
  readonly proof_system: string
  readonly size: string
  readonly cores: number
  readonly memory: number
  /** The hash of the input. */
  readonly input: string
  /** Number of the newest attempt, which may still be running. */
  readonly attempts: number
  /** Number of failed or lost attempts. If it is not zero, the transaction checks whether to quarantine the job. */
  troubles: number
  /** The session that holds the job, or held it last. */
  readonly session: string | null
  /** The session and attempt that ended it. */
  ended_by: string | null
}

/** The columns that `flush` writes, with their types. */
const written = { state: "text", reason: "text", troubles: "int4", ended_by: "text" } as const

type Change = Partial<Pick<JobRow, keyof typeof written>>

/** The output of a job. */
export interface Output {
  readonly id: string
  readonly seq: number
  readonly bytes: Uint8Array
}

/** Caps a count from a row, because a damaged one could overflow its column. */
const countOf = (count: number): number => Math.min(Number(count), 1_000_000_000)

interface EndedAttempt {
  readonly job: string
  readonly number: number
  readonly outcome: AttemptOutcome
  readonly reason: string
}

// The linter misses uses of `this` inside generators.
/* oxlint-disable no-unused-private-class-members */
export class Transaction {
  readonly rows = new Map<string, JobRow>()
  /** Outputs to store. */
  readonly outputs: Array<Output> = []
  private readonly changed = new Set<JobRow>()
  private readonly ends: Array<EndedAttempt> = []
  private readonly troubled = new Set<JobRow>()
  private readonly ended: Array<string> = []
  private readonly revoked = new Set<string>()
  private ready = false
  private anyReady = false
  private readonly knownReady: Array<JobSpec> = []
  readonly sql: SqlClient.SqlClient
  private readonly by: string
  private readonly database: Database["Service"]

  /**
   * Starts collecting changes.
   *
   * @param by the author of the transaction, who can ignore the resulting news
   */
  constructor(database: Database["Service"], by = "") {
    this.by = by
    this.database = database
    this.sql = database.sql
  }

  /**
   * Reads and locks jobs until the transaction ends. It locks all of them in one statement, because two statements
   * could cause a deadlock.
   */
  readonly hold = Effect.fnUntraced(function*(this: Transaction, ids: Iterable<string>) {
    const { database, sql } = this
    const wanted = [...new Set(ids)].map((id) => ({ id }))
    if (wanted.length === 0) return
    const rows = yield* sql<
      JobRow
    >`SELECT j.id, CAST(j.seq AS float8) AS seq, j.state, j.reason, j.priority, j.attempts, j.troubles, j.session, j.ended_by,
      j.proof_system, j.size, j.cores, j.memory, j.input
      FROM ${jsonRows(sql, { id: "text" }, wanted)} JOIN jobs j ON j.id = given.id ORDER BY j.seq ${
        sql.literal(database.dialect === "postgres" ? "FOR UPDATE OF j" : "")
      }`
    for (const row of rows) {
      const numbers = { priority: Number(row.priority), cores: Number(row.cores), memory: Number(row.memory) }
      this.rows.set(row.id, { ...row, ...numbers, attempts: countOf(row.attempts), troubles: countOf(row.troubles) })
      // A host that looked for work meanwhile may have skipped this job, because it was locked.
      if (row.state === "ready") this.noteReady()
    }
  })

  /** Changes a job's row in memory for `flush` to write, and notes if the job became ready or has ended. */
  change(row: JobRow, to: Change): void {
    Object.assign(row, to)
    this.changed.add(row)
    if (to.state === "ready") this.noteReady()
    if (to.state === "done" || to.state === "cancelled" || to.state === "quarantined") this.ended.push(row.id)
  }

  /** Ends a job's running attempt. `to` is the job's new state. */
  endAttempt(row: JobRow, outcome: AttemptOutcome, reason: string, to: Change): void {
    this.ends.push({ job: row.id, number: row.attempts, outcome, reason })
    const troubles = outcome === "failed" || outcome === "lost" ? row.troubles + 1 : row.troubles
    if (troubles > row.troubles) this.troubled.add(row)
    this.change(row, { ...to, troubles })
  }

  /** Notifies the host that its lease has ended. */
  revoke(row: Pick<JobRow, "session">): void {
    if (row.session !== null) this.revoked.add(row.session)
  }

  /** Records that jobs became ready. Without `jobs`, it could be any. */
  noteReady(jobs?: ReadonlyArray<JobSpec>): void {
    this.ready = true
    if (jobs === undefined) this.anyReady = true
    else this.knownReady.push(...jobs)
  }

  /** Whether there may be new jobs to take. */
  mayHave(fits: (job: JobSpec) => boolean): boolean {
    return this.anyReady || this.knownReady.some(fits)
  }

  noteEnded(job: string): void {
    this.ended.push(job)
  }

  /** Writes all changes. */
  readonly flush = Effect.fnUntraced(function*(this: Transaction) {
    const { sql } = this
    const now = yield* this.database.now
    const writes: Array<Statement.Statement<unknown>> = []
    if (this.outputs.length > 0) writes.push(putOutputs(sql, this.outputs))
    if (this.ends.length > 0) {
      writes.push(sql`UPDATE job_attempts SET outcome = given.outcome, reason = given.reason, ended_at = ${now}
        FROM ${jsonRows(sql, { job: "text", number: "int4", outcome: "text", reason: "text" }, this.ends)}
        WHERE job_attempts.job = given.job AND job_attempts.number = given.number AND job_attempts.outcome = 'running'`)
    }
    const doubtful = [...this.troubled].filter(({ state }) => state === "ready")
    if (doubtful.length > 0) yield* inOneTrip(this.database, writes.splice(0))
    for (const row of doubtful) {
      const why = yield* whyGivenUp(sql, row.id)
      if (Option.isSome(why)) this.change(row, { state: "quarantined", reason: why.value })
    }
    if (this.changed.size > 0) writes.push(this.writeRows([...this.changed]))
    yield* inOneTrip(this.database, writes)
  })

  private writeRows(rows: ReadonlyArray<JobRow>) {
    return this
      .sql`UPDATE jobs SET state = given.state, reason = given.reason, troubles = given.troubles, ended_by = given.ended_by
      FROM ${jsonRows(this.sql, { id: "text", ...written }, rows)} WHERE jobs.id = given.id`
  }

  /** The news to publish after the commit. */
  get news(): ReadonlyArray<News> {
    return [
      ...(this.ready ? [["jobs-ready", this.by] as const] : []),
      ...inPayloads(this.ended).map((payload) => ["jobs-ended", payload] as const),
      ...[...this.revoked].map((session) => ["jobs-revoked", session] as const)
    ]
  }
}

/** Postgres allows payloads of up to 8,000 bytes. */
const payloadSize = 7_000

/**
 * Packs ids into as few payloads as possible. An id that is too long becomes an empty payload, which stands for any
 * job.
 */
const inPayloads = (ids: ReadonlyArray<string>): ReadonlyArray<string> => {
  const payloads: Array<string> = []
  let payload = ""
  for (const id of ids) {
    if (Buffer.byteLength(id) > payloadSize) payloads.push("")
    else if (payload !== "" && Buffer.byteLength(payload) + Buffer.byteLength(id) >= payloadSize) {
      payloads.push(payload)
      payload = id
    } else payload = payload === "" ? id : `${payload}\n${id}`
  }
  return payload === "" ? payloads : [...payloads, payload]
}
