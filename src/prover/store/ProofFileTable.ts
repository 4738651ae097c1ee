/**
 * The files of large proofs, in the database that all hosts of an operator can read.
 */
import { Effect, Layer, Option } from "effect"
import type { SqlClient, SqlError } from "effect/sql"
import type { BlockNumber } from "../../domain/Amount.ts"
import { ProofFiles } from "../../proofs/ProofFiles.ts"
import { Database } from "./Database.ts"
import { withoutNews } from "./Rows.ts"

/** The most files to delete at once. Each has up to several MB. */
export const filesPrunedAtOnce = 8

/** Deletes some files of settled blocks, also of proofs that were never kept. Returns their number. */
export const pruneProofFiles = (sql: SqlClient.SqlClient, upTo: BlockNumber): Effect.Effect<number, SqlError.SqlError> =>
  sql`DELETE FROM proof_files
    WHERE id IN (SELECT id FROM proof_files WHERE end_number <= ${upTo} LIMIT ${filesPrunedAtOnce}) RETURNING id`
    .pipe(Effect.map(({ length }) => length))

export const layer: Layer.Layer<never, never, Database> = Layer.effect(
  ProofFiles,
  Effect.map(Database, ({ commit, read, sql }): ProofFiles => {
    const write = (statement: Effect.Effect<unknown, SqlError.SqlError>) => Effect.asVoid(Effect.orDie(commit(withoutNews(statement))))
    return {
      put: ({ id, statement }, bytes) =>
        write(sql`INSERT INTO proof_files (id, end_number, bytes) VALUES (${id}, ${statement.to.number}, ${bytes})
          ON CONFLICT (id) DO UPDATE SET bytes = excluded.bytes`),
      get: (id) =>
        read(sql<{ bytes: Uint8Array }>`SELECT bytes FROM proof_files WHERE id = ${id}`).pipe(
          Effect.map(([row]) => Option.fromUndefinedOr(row?.bytes)),
          Effect.orDie
        ),
      discard: (id) => write(sql`DELETE FROM proof_files WHERE id = ${id} AND NOT EXISTS (SELECT 1 FROM proofs WHERE id = ${id})`)
    }
  })
)
