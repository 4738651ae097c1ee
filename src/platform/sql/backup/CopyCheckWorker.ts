/**
 * Marks a new copy of a database, and looks for damage in it. That takes seconds for each gigabyte, so it has its own
 * thread. The answer is SQLite's finding, which is "ok" for a whole file.
 */
import { DatabaseSync } from "node:sqlite"
import { parentPort, workerData } from "node:worker_threads"

const { mark, path, recordId } = workerData as Readonly<Record<"mark" | "path" | "recordId", string>>

/** Leaves WAL mode, marks the database as a copy, and returns the result of `quick_check`: "ok" if it is intact. */
const checkCopy = (): unknown => {
  using copy = new DatabaseSync(path)
  // A copy inherits the mode of write-ahead logs, in which a file alone may be incomplete.
  copy.exec("PRAGMA journal_mode = DELETE")
  copy.exec(`BEGIN;
    CREATE TABLE IF NOT EXISTS ${mark} (unused);
    ${recordId}
    COMMIT`)
  return copy.prepare("PRAGMA quick_check(1)").get()?.quick_check
}

parentPort!.postMessage(checkCopy())
