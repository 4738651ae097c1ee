/**
 * The files of large proofs, in the database that all hosts of an operator can read.
 */
import { Effect, Layer, Option, Semaphore } from "effect"
import type { SqlClient, SqlError } from "effect/sql"
import type { BlockNumber } from "../../domain/Amount.ts"
import type { ProofId } from "../../domain/Hash.ts"
import { ProofFiles } from "../../proofs/ProofFiles.ts"
import { Database } from "./Database.ts"
import { type Head, headColumns, wholeBytes } from "./postgres/Pieces.ts"
import { withoutNews } from "./Rows.ts"

/** The maximum number of files to delete at once. Each has up to several MB. */
export const filesPrunedAtOnce = 8

/** Deletes some files of settled blocks, also of proofs that were never kept. Returns their number. */
export const pruneProofFiles = (
  sql: SqlClient.SqlClient,
  upTo: BlockNumber
): Effect.Effect<number, SqlError.SqlError> =>
  sql`DELETE FROM proof_files
    WHERE id IN (SELECT id FROM proof_files WHERE end_number <= ${upTo} LIMIT ${filesPrunedAtOnce}) RETURNING id`
    .pipe(Effect.map(({ length }) => length))

/** Provides `ProofFiles` from the table `proof_files`, with at most one upload and one download at a time. */
export const layer: Layer.Layer<never, never, Database> = Layer.effect(
  ProofFiles,
  Effect.map(Database, ({ commit, dialect, read, sql }): ProofFiles => {
    const write = (statement: Effect.Effect<unknown, SqlError.SqlError>) =>
      Effect.asVoid(Effect.orDie(commit(withoutNews(statement))))
    // Several files at once would take all connections to Postgres, and leave none for the host's heartbeats.
    const uplink = Semaphore.makeUnsafe(1)
    const downlink = Semaphore.makeUnsafe(1)
    // An upload locks only its own file, so it can wait out a hiccup of the line without holding up other hosts.
    const bePatient = dialect === "postgres"
      ? Effect.asVoid(sql`SET LOCAL idle_in_transaction_session_timeout = '10s'`)
      : Effect.void
    const download = Effect.fnUntraced(function*(id: ProofId) {
      const row = sql`proof_files WHERE id = ${id}`
      const [head] = yield* sql<Head>`SELECT ${headColumns(sql, row)}`
      return Option.fromNullOr(yield* wholeBytes(sql, row, head!))
    })
    return {
      put: ({ id, statement }, bytes) => {
        const insert = sql`INSERT INTO proof_files (id, end_number, bytes)
          VALUES (${id}, ${statement.to.number}, ${bytes}) ON CONFLICT (id) DO UPDATE SET bytes = excluded.bytes`
        return uplink.withPermit(write(Effect.andThen(bePatient, insert)))
      },
      get: (id) => downlink.withPermit(Effect.orDie(read(download(id)))),
      discard: (id) =>
        write(sql`DELETE FROM proof_files WHERE id = ${id} AND NOT EXISTS (SELECT 1 FROM proofs WHERE id = ${id})`)
    }
  })
)
