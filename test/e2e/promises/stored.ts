/** Restores the data that `makeFormat.ts` stored. */
import { PgClient } from "@effect/sql-pg"
import { Effect } from "effect"
import { createHash } from "node:crypto"
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { DatabaseSync } from "node:sqlite"
import { freshDatabase } from "../../support/postgres.ts"

const storedFile = (format, name) => join(import.meta.dirname, "formats", String(format), name)

export const storedText = (format, name) => readFileSync(storedFile(format, name), "utf8")

/** Runs statements on a file as lignum opens it. If the writer is `killed`, they stay in the write-ahead log. */
export const writeSqlite = (file, statements, { killed = false } = {}) => {
  const db = new DatabaseSync(file)
  db.exec(`PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; ${statements}`)
  const left = killed ? [file, `${file}-wal`].map((path) => [path, readFileSync(path)]) : []
  db.close()
  for (const [path, bytes] of left) writeFileSync(path, bytes)
}

export const querySqlite = (file, query) => {
  const db = new DatabaseSync(file)
  try {
    return db.prepare(query).all().map((row) => ({ ...row }))
  } finally {
    db.close()
  }
}

/** Restores a devnet's folder without its L1, in the place of whatever is there. Returns the paths in it. */
export const restoreDevnet = (format, devnet, options) => {
  const data = join(devnet, "prover-1")
  const config = join(data, "node.json")
  const store = join(data, "node.db")
  const ledger = join(devnet, "ledger.db")
  rmSync(devnet, { recursive: true, force: true })
  mkdirSync(data, { recursive: true })
  copyFileSync(storedFile(format, "addresses.json"), join(devnet, "addresses.json"))
  copyFileSync(storedFile(format, "node.json"), config)
  for (const name of ["l1.key", "rpc.secret"]) writeFileSync(join(data, name), `0x${"5".repeat(64)}`, { mode: 0o600 })
  writeSqlite(store, storedText(format, "node.sql"), options)
  writeSqlite(ledger, storedText(format, "ledger.sql"), options)
  return { devnet, data, config, store, ledger }
}

/** The SHA-256 of each file below a folder. */
export const hashesOf = (folder) =>
  Object.fromEntries(
    readdirSync(folder, { recursive: true }).map((name) => {
      const path = join(folder, name)
      return [name, statSync(path).isFile() ? createHash("sha256").update(readFileSync(path)).digest("hex") : "folder"]
    })
  )

export const queryPostgres = (url, ...queries) =>
  Effect.flatMap(PgClient.PgClient, (sql) => Effect.forEach(queries, (query) => sql.unsafe(query))).pipe(
    Effect.map((results) => results.at(-1)),
    Effect.provide(PgClient.layer({ url, maxConnections: 1 }))
  )

/** Restores the database of an operator's hosts. Returns its URL. */
export const restorePostgres = (format) =>
  Effect.tap(
    freshDatabase,
    (url) => queryPostgres(url, ...storedText(format, "postgres.sql").trimEnd().split(/;$/m).slice(0, -1))
  )

/** All tables with all their rows, and the transaction that wrote each row. */
export const contentsOf = (url) =>
  queryPostgres(
    url,
    `SELECT tablename, query_to_xml(format('SELECT xmin, * FROM %I', tablename), true, false, '')::text AS content
      FROM pg_tables WHERE schemaname = 'public' ORDER BY tablename`
  )
