/**
 * Creates and upgrades the tables of the store. Several hosts may start at once, and one of them creates the tables.
 *
 * Never change an existing migration. An SQLite file may be as old as the first one; Postgres databases start with the
 * fourth.
 */
import { Effect } from "effect"
import { Migrator, SqlClient } from "effect/sql"
import { Database } from "./Database.ts"
import { migrate } from "./migrate.ts"
import { markPostgres } from "./postgres/PostgresFormat.ts"

/** Migrations from here on are the same for both databases. */
const later = {
  "5_earnings": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    const [number, strict] = sql.onDialectOrElse({ pg: () => ["BIGINT", ""], orElse: () => ["INTEGER", " STRICT"] })
      .map(sql.literal)
    // Times are milliseconds since 1970. Rows of earlier versions have none.
    yield* sql`ALTER TABLE proofs ADD COLUMN kept_at ${number!}`
    for (const column of ["first_block", "first_proof_at", "last_proof_at", "signed_at", "ended_at"]) {
      yield* sql`ALTER TABLE outgoing ADD COLUMN ${sql.literal(column)} ${number!}`
    }
    // The nonce is the key, because an account has one final transaction per nonce, and a numeric key needs no extra
    // index.
    yield* sql`CREATE TABLE earnings (
      nonce ${number!} PRIMARY KEY, hash TEXT NOT NULL, kind TEXT NOT NULL, first_block ${number!}, last_block ${number!}, earned TEXT NOT NULL,
      first_proof_at ${number!}, last_proof_at ${number!}, signed_at ${number!}, included_at ${number!} NOT NULL, confirmed_at ${number!}
    )${strict!}`
  }),
  "6_notes": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    yield* sql`CREATE TABLE notes (name TEXT PRIMARY KEY, body TEXT NOT NULL)`
  }),
  "7_pruning": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    const [number, strict] = sql.onDialectOrElse({ pg: () => ["BIGINT", ""], orElse: () => ["INTEGER", " STRICT"] })
      .map(sql.literal)
    // Some transactions are never audited, so their earnings and times are unknown.
    yield* sql`ALTER TABLE earnings RENAME TO known_earnings`
    yield* sql`CREATE TABLE earnings (
      nonce ${number!} PRIMARY KEY, hash TEXT NOT NULL, kind TEXT NOT NULL, first_block ${number!}, last_block ${number!}, earned TEXT,
      first_proof_at ${number!}, last_proof_at ${number!}, signed_at ${number!}, included_at ${number!}, confirmed_at ${number!}
    )${strict!}`
    yield* sql`INSERT INTO earnings SELECT * FROM known_earnings`
    yield* sql`DROP TABLE known_earnings`
    // Treat transactions that ended before end times were recorded as very old.
    yield* sql`UPDATE outgoing SET ended_at = 0 WHERE ended_at IS NULL AND state <> 'pending'`
    yield* sql`CREATE INDEX outgoing_by_end ON outgoing (ended_at)`
    yield* sql`ALTER TABLE ancestry_proofs ADD COLUMN kept_at ${number!} NOT NULL DEFAULT 0`
    yield* sql`CREATE INDEX ancestry_proofs_by_age ON ancestry_proofs (kept_at)`
    // Number of deleted block proofs, so that the total stays known.
    yield* sql`CREATE TABLE pruned_proofs (prover TEXT PRIMARY KEY, blocks ${number!} NOT NULL)${strict!}`
  }),
  "8_spendings": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    const [number, strict] = sql.onDialectOrElse({ pg: () => ["BIGINT", ""], orElse: () => ["INTEGER", " STRICT"] })
      .map(sql.literal)
    yield* sql`CREATE TABLE spendings (
      nonce ${number!} PRIMARY KEY, kind TEXT NOT NULL, outcome TEXT NOT NULL, cost TEXT NOT NULL, at ${number!} NOT NULL
    )${strict!}`
    yield* sql`CREATE INDEX spendings_by_time ON spendings (at)`
  }),
  "9_systems": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    yield* sql`ALTER TABLE proofs ADD COLUMN system TEXT NOT NULL DEFAULT 'groth16'`
    yield* sql`UPDATE proofs SET system = 'ultrahonk' WHERE body LIKE '%"system":"ultrahonk"%'`
    // A prover has at most one proof per block and proof system.
    yield* sql`DROP INDEX proofs_by_block`
    yield* sql`CREATE UNIQUE INDEX proofs_by_block ON proofs (end_hash, prover, system) WHERE prover IS NOT NULL`
    yield* sql`UPDATE notes SET name = 'verifying keys of ' || COALESCE((SELECT max(system) FROM proofs), 'groth16') WHERE name = 'verifying keys'`
  }),
  "10_proof_files": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    const [number, bytes, strict] = sql.onDialectOrElse({
      pg: () => ["BIGINT", "BYTEA", ""],
      orElse: () => ["INTEGER", "BLOB", " STRICT"]
    }).map(sql.literal)
    yield* sql`CREATE TABLE proof_files (id TEXT PRIMARY KEY, end_number ${number!} NOT NULL, bytes ${bytes!} NOT NULL)${strict!}`
    yield* sql`CREATE INDEX proof_files_by_end ON proof_files (end_number)`
    // Proofs look like random bytes, so compressing them only takes time.
    yield* sql.onDialectOrElse({
      pg: () => sql`ALTER TABLE proof_files ALTER COLUMN bytes SET STORAGE EXTERNAL`,
      orElse: () => Effect.succeed([])
    })
  })
}

const sqliteMigrations = Migrator.fromRecord({
  "1_proofs_attempts_submissions": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    yield* sql`CREATE TABLE proofs (
      id TEXT PRIMARY KEY, end_number INTEGER NOT NULL, start_number INTEGER NOT NULL, end_hash TEXT NOT NULL, prover TEXT, body TEXT NOT NULL
    ) STRICT`
    yield* sql`CREATE INDEX proofs_by_end ON proofs (end_number, start_number)`
    // A prover has at most one proof per block.
    yield* sql`CREATE UNIQUE INDEX proofs_by_block ON proofs (end_hash, prover) WHERE prover IS NOT NULL`
    yield* sql`CREATE TABLE ancestry_proofs (
      end_hash TEXT NOT NULL, checkpoint_hash TEXT NOT NULL, body TEXT NOT NULL, PRIMARY KEY (end_hash, checkpoint_hash)
    ) STRICT`
    yield* sql`CREATE TABLE attempts (
      job TEXT NOT NULL, attempt INTEGER NOT NULL, started_at INTEGER NOT NULL, outcome TEXT NOT NULL, reason TEXT NOT NULL,
      PRIMARY KEY (job, attempt)
    ) STRICT`
    yield* sql`CREATE TABLE quarantine (job TEXT PRIMARY KEY, reason TEXT NOT NULL) STRICT`
    yield* sql`CREATE TABLE submissions (
      hash TEXT PRIMARY KEY, to_number INTEGER NOT NULL, nonce INTEGER NOT NULL, state TEXT NOT NULL, body TEXT NOT NULL
    ) STRICT`
    // Only one transaction can be pending (ND-3).
    yield* sql`CREATE UNIQUE INDEX one_submission_in_flight ON submissions (state) WHERE state = 'pending'`
    yield* sql`CREATE TABLE expected_credits (
      hash TEXT NOT NULL REFERENCES submissions (hash), position INTEGER NOT NULL, body TEXT NOT NULL, PRIMARY KEY (hash, position)
    ) STRICT`
  }),
  "2_replacements": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    yield* sql`CREATE TABLE replacements (
      submission TEXT NOT NULL REFERENCES submissions (hash), position INTEGER NOT NULL, hash TEXT NOT NULL UNIQUE, body TEXT NOT NULL,
      PRIMARY KEY (submission, position)
    ) STRICT`
  }),
  "3_outgoing": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    // Updates become one of several kinds. The index on pending rows moves with the table, so it covers all kinds.
    yield* sql`ALTER TABLE submissions RENAME TO outgoing`
    yield* sql`ALTER TABLE outgoing ADD COLUMN kind TEXT NOT NULL DEFAULT 'update'`
    yield* sql`ALTER TABLE outgoing ADD COLUMN key TEXT NOT NULL DEFAULT ''`
    yield* sql`UPDATE outgoing SET key = json_extract(body, '$.from.hash') || '..' || json_extract(body, '$.to.hash')`
    // Store the first transaction beside its replacements.
    yield* sql`ALTER TABLE replacements RENAME TO variants`
    yield* sql`ALTER TABLE variants RENAME COLUMN submission TO outgoing`
    yield* sql`UPDATE variants SET body = json_set(body, '$.cancels', json('false'))`
    yield* sql`INSERT INTO variants (outgoing, position, hash, body)
      SELECT hash, 0, hash, json_object('raw', json_extract(body, '$.raw'), 'hash', hash, 'cancels', json('false')) FROM outgoing`
    yield* sql`UPDATE outgoing SET body = json_object('subject', 'the update to block ' || to_number, 'block', to_number, 'worth', NULL, 'expiresAt', NULL)`
    yield* sql`ALTER TABLE outgoing DROP COLUMN to_number`
    yield* sql`UPDATE outgoing SET state = 'abandoned' WHERE EXISTS
      (SELECT 1 FROM outgoing AS later WHERE later.key = outgoing.key AND later.nonce > outgoing.nonce AND later.state <> 'abandoned')`
    // An abandoned transaction may be replaced by another one for the same key, but only one of them can succeed
    // (ND-3).
    yield* sql`CREATE UNIQUE INDEX outgoing_once ON outgoing (kind, key) WHERE state <> 'abandoned'`
    yield* sql`CREATE INDEX outgoing_by_nonce ON outgoing (nonce)`
  }),
  "4_jobs": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    // Attempts now belong to jobs (`prover/jobs/JobsTables.ts`). Quarantined jobs had no stored input, so they are
    // tried again.
    yield* sql`DROP TABLE attempts`
    yield* sql`DROP TABLE quarantine`
  }),
  ...later
})

const postgresMigrations = Migrator.fromRecord({
  "4_jobs": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    // Sort ids by their bytes, independent of the database's language.
    yield* sql`CREATE TABLE proofs (
      id TEXT COLLATE "C" PRIMARY KEY, end_number BIGINT NOT NULL, start_number BIGINT NOT NULL, end_hash TEXT NOT NULL, prover TEXT, body TEXT NOT NULL
    )`
    yield* sql`CREATE INDEX proofs_by_end ON proofs (end_number, start_number)`
    yield* sql`CREATE UNIQUE INDEX proofs_by_block ON proofs (end_hash, prover) WHERE prover IS NOT NULL`
    yield* sql`CREATE TABLE ancestry_proofs (
      end_hash TEXT NOT NULL, checkpoint_hash TEXT NOT NULL, body TEXT NOT NULL, PRIMARY KEY (end_hash, checkpoint_hash)
    )`
    yield* sql`CREATE TABLE outgoing (
      hash TEXT PRIMARY KEY, kind TEXT NOT NULL, key TEXT NOT NULL, nonce BIGINT NOT NULL, state TEXT NOT NULL, body TEXT NOT NULL
    )`
    yield* sql`CREATE UNIQUE INDEX one_outgoing_in_flight ON outgoing (state) WHERE state = 'pending'`
    yield* sql`CREATE UNIQUE INDEX outgoing_once ON outgoing (kind, key) WHERE state <> 'abandoned'`
    yield* sql`CREATE INDEX outgoing_by_nonce ON outgoing (nonce)`
    yield* sql`CREATE TABLE variants (
      outgoing TEXT NOT NULL REFERENCES outgoing (hash), position BIGINT NOT NULL, hash TEXT NOT NULL UNIQUE, body TEXT NOT NULL,
      PRIMARY KEY (outgoing, position)
    )`
    yield* sql`CREATE TABLE expected_credits (
      hash TEXT NOT NULL REFERENCES outgoing (hash), position BIGINT NOT NULL, body TEXT NOT NULL, PRIMARY KEY (hash, position)
    )`
  }),
  ...later
})

export const makeStoreTables = Effect.gen(function*() {
  const { dialect } = yield* Database
  // A file gets its mark when it is opened.
  if (dialect === "postgres") yield* markPostgres
  yield* migrate(dialect === "postgres" ? postgresMigrations : sqliteMigrations, "migrations")
})
