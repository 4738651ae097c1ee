/**
 * Converts jobs and their bytes to rows of the tables and back.
 */
import { createHash } from "node:crypto"
import { Effect, Option } from "effect"
import type { SqlClient, SqlError, Statement } from "effect/sql"
import type { Database } from "../store/Database.ts"
import { type Head, headColumns, wholeBytes } from "../store/postgres/Pieces.ts"
import { whyUnreadable } from "../store/Rows.ts"
import { jsonRows } from "../../platform/sql/JsonRows.ts"
import { JobId, type JobSize, JobSpec, type JobState } from "./Jobs.ts"

/** The columns of a job's specification, without its input. */
export interface SpecRow {
  readonly id: string
  readonly kind: string
  readonly subject: string
  readonly size: string
  readonly proof_system: string
  readonly cores: number
  readonly memory: number
  readonly priority: number
}

/** The columns of `SpecRow`. */
export const specColumns = (sql: SqlClient.SqlClient): Statement.Fragment =>
  sql.literal("id, kind, subject, size, proof_system, cores, memory, priority")

/** Converts a row to a job's fields, without its input. */
export const specFields = (row: SpecRow) => ({
  id: JobId.make(row.id),
  kind: row.kind,
  subject: row.subject,
  size: row.size as JobSize,
  requires: { proofSystem: row.proof_system, cores: row.cores, memory: row.memory },
  priority: row.priority
})

/** Converts a row. If it cannot be read, returns none and reports it to the operator. */
export const fromRow = <A>(
  { unreadable }: Pick<Database["Service"], "unreadable">,
  table: string,
  key: string,
  make: () => A
): Effect.Effect<Option.Option<A>> =>
  Effect.try({ try: make, catch: whyUnreadable }).pipe(
    Effect.map(Option.some),
    Effect.catch((reason) => Effect.as(unreadable.leaveOut({ table, key, reason }), Option.none<A>()))
  )

/** A row with its input, and the hash that the input had when it was stored. */
export interface InputRow extends SpecRow, Head {
  readonly input: string
}

export const inputColumns = (sql: SqlClient.SqlClient): Statement.Fragment =>
  sql`${specColumns(sql)}, input, ${headColumns(sql, sql`blobs WHERE hash = jobs.input`)}`

/** Reads a row's job with its whole input. Returns none, and reports the row, if the input is lost or damaged. */
export const specOf = Effect.fnUntraced(function*(
  database: Pick<Database["Service"], "sql" | "unreadable">,
  row: InputRow
): Effect.fn.Return<Option.Option<JobSpec>, SqlError.SqlError> {
  const input = yield* wholeBytes(database.sql, database.sql`blobs WHERE hash = ${row.input}`, row)
  return yield* fromRow(database, "jobs", row.id, () => {
    if (input === null || hashOf(input) !== row.input) throw new Error("its input is lost or damaged")
    return new JobSpec({ ...specFields(row), input })
  })
})

/** Deletes all other data of jobs whose rows were deleted. */
export const forgetRows = Effect.fnUntraced(
  function*(
    sql: SqlClient.SqlClient,
    gone: ReadonlyArray<{ readonly id: string; readonly seq: number; readonly input: string }>
  ) {
    yield* sql`DELETE FROM job_attempts WHERE job IN (SELECT given.id FROM ${jsonRows(sql, { id: "text" }, gone)})`
    yield* sql`DELETE FROM job_outputs WHERE seq IN (SELECT given.seq FROM ${jsonRows(sql, { seq: "int8" }, gone)})`
    yield* dropBlobs(sql, gone.map(({ input }) => input))
  }
)

/** Whether the state is final unless the job is submitted again or retried. */
export const hasEnded = (state: JobState): boolean =>
  state === "done" || state === "cancelled" || state === "quarantined"

/** Returns the SHA-256 of the bytes, in hexadecimal without 0x. */
export const hashOf = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex")

/**
 * Combines many byte arrays into one parameter, so that the statement's text does not depend on their number. Adds one
 * byte, because SQLite's driver converts empty bytes to NULL.
 */
const together = (pieces: ReadonlyArray<Uint8Array>) => {
  let at = 1
  const places = pieces.map(({ length }) => {
    const place = { at, length }
    at += length
    return place
  })
  return { bytes: Buffer.concat([...pieces, Buffer.alloc(1)]), places }
}

/** Stores bytes. Equal ones are stored once, with a count of their uses. */
export const putBlobs = (
  sql: SqlClient.SqlClient,
  blobs: ReadonlyArray<{ readonly hash: string; readonly bytes: Uint8Array }>
) => {
  const distinct = [...Map.groupBy(blobs, ({ hash }) => hash)].sort(([left], [right]) => (left < right ? -1 : 1))
  const { bytes, places } = together(distinct.map(([, same]) => same[0]!.bytes))
  const rows = distinct.map(([hash, same], at) => ({ hash, ...places[at]!, uses: same.length }))
  return sql`INSERT INTO blobs (hash, uses, bytes) SELECT given.hash, given.uses, substr(${bytes}, given.at, given.length)
    FROM ${jsonRows(sql, { hash: "text", at: "int4", length: "int4", uses: "int4" }, rows)}
    WHERE true ORDER BY given.hash ON CONFLICT (hash) DO UPDATE SET uses = blobs.uses + excluded.uses`
}

/** Stores the outputs of jobs. An output may already exist if the disk damaged a job's state. */
export const putOutputs = (
  sql: SqlClient.SqlClient,
  outputs: ReadonlyArray<{ readonly seq: number; readonly bytes: Uint8Array }>
) => {
  const { bytes, places } = together(outputs.map(({ bytes }) => bytes))
  const rows = outputs.map(({ seq }, at) => ({ seq, ...places[at]! }))
  return sql`INSERT INTO job_outputs (seq, bytes) SELECT given.seq, substr(${bytes}, given.at, given.length)
    FROM ${jsonRows(sql, { seq: "int8", at: "int4", length: "int4" }, rows)}
    WHERE true ON CONFLICT (seq) DO UPDATE SET bytes = excluded.bytes`
}

/** Releases one use of the bytes for each given hash. Deletes bytes without uses. */
export const dropBlobs = Effect.fnUntraced(function*(sql: SqlClient.SqlClient, hashes: ReadonlyArray<string>) {
  const uses = [...Map.groupBy(hashes, (hash) => hash)].map(([hash, all]) => ({ hash, uses: all.length })).sort((
    left,
    right
  ) => (left.hash < right.hash ? -1 : 1))
  const given = jsonRows(sql, { hash: "text", uses: "int4" }, uses)
  yield* sql`UPDATE blobs SET uses = blobs.uses - given.uses FROM ${given} WHERE blobs.hash = given.hash`
  yield* sql`DELETE FROM blobs WHERE hash IN (SELECT given.hash FROM ${given}) AND uses <= 0`
})
