/**
 * An exclusive lock between processes: SQLite's lock on an empty database file. The system releases it when its process
 * ends, even if the process is killed.
 */
import { writeFileSync } from "node:fs"
import { DatabaseSync } from "node:sqlite"
import { passToOwner } from "./Ownership.ts"

export interface FileLock {
  close(): void
}

const sqliteBusy = 5

/**
 * Makes the file unless it exists. SQLite would not say why it cannot. Closing a file that exists would drop this
 * process's lock on it.
 */
const create = (file: string, guarded: string | undefined): void => {
  try {
    writeFileSync(file, "", { flag: "wx" })
    passToOwner(file, guarded)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error
  }
}

/**
 * Returns the lock, or undefined while another holder has it. Throws if it fails for any other reason.
 *
 * @param guarded the file that the lock is for. Its owner gets a lock file that root creates
 */
export const tryLockFile = (file: string, guarded?: string): FileLock | undefined => {
  create(file, guarded)
  const database = new DatabaseSync(file, { timeout: 0 })
  try {
    // A journal on the disk would need room there.
    database.exec("PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE")
    return database
  } catch (error) {
    database.close()
    if ((error as { readonly errcode?: number }).errcode === sqliteBusy) return undefined
    throw error
  }
}

/** Whether a process holds the exclusive lock on a database. False if the file is missing or cannot be read. */
export const isFileLocked = (file: string): boolean => {
  try {
    using database = new DatabaseSync(file, { readOnly: true, timeout: 0 })
    database.exec("PRAGMA schema_version")
    return false
  } catch (error) {
    return (error as { readonly errcode?: number }).errcode === sqliteBusy
  }
}
