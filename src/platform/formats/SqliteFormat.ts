/**
 * Reads and writes the format mark of an SQLite file.
 */
import { existsSync, rmSync, statSync } from "node:fs"
import { DatabaseSync } from "node:sqlite"
import { pathToFileURL } from "node:url"
import { currentFormat, firstFormat, formatTable, unmarkedFormat } from "./Format.ts"

const hasColumn = (db: DatabaseSync, table: string, column: string): boolean =>
  db.prepare("SELECT 1 FROM pragma_table_info(?) WHERE name = ?").get(table, column) !== undefined

/** The format of an open database. An empty one counts as unmarked. */
export const formatOf = (db: DatabaseSync): number => {
  const mark = hasColumn(db, formatTable, "format") ? db.prepare(`SELECT format FROM ${formatTable}`).get() : undefined
  if (mark !== undefined) return Number(mark["format"])
  // Only a node's store and a devnet's ledger of the first format have these.
  return hasColumn(db, "job_needs", "need") || hasColumn(db, "block", "excess") ? firstFormat : unmarkedFormat
}

/** Writes the current format into a database's format table. */
export const markDatabase = (db: DatabaseSync): void =>
  db.exec(`BEGIN IMMEDIATE;
    CREATE TABLE IF NOT EXISTS ${formatTable} (format INTEGER NOT NULL);
    DELETE FROM ${formatTable};
    INSERT INTO ${formatTable} VALUES (${currentFormat});
    COMMIT`)

/** Whether a file has a write-ahead log: its process still runs, or was killed. */
export const hasLog = (file: string): boolean => existsSync(`${file}-wal`) && statSync(`${file}-wal`).size > 0

/**
 * Reads a file, and leaves it and its folder as they are. An ordinary connection would move the write-ahead log into
 * the file when it closes. Throws if another process locks the file.
 */
export const readUntouched = <A>(file: string, read: (db: DatabaseSync) => A): A => {
  const index = `${file}-shm`
  const isLogged = hasLog(file)
  const makesIndex = isLogged && !existsSync(index)
  // Without `immutable`, SQLite creates an empty log. With it, SQLite does not read an existing one.
  const db = new DatabaseSync(isLogged ? file : new URL("?immutable=1", pathToFileURL(file)), { readOnly: true })
  try {
    return read(db)
  } finally {
    db.close()
    if (makesIndex) rmSync(index, { force: true })
  }
}

/**
 * Reads the format of a database file without changing the file. Returns undefined if it cannot be read now; opening it
 * then reports why.
 */
export const formatOfFile = (file: string): number | undefined => {
  try {
    return readUntouched(file, formatOf)
  } catch {
    return undefined
  }
}
