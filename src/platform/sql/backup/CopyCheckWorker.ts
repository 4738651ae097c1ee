/**
 * Marks a new copy of a database, and looks for damage in it. That takes seconds for each gigabyte, so it has its own
 * thread. The answer is SQLite's finding, which is "ok" for a whole file.
 */
import { DatabaseSync } from "node:sqlite"
import { parentPort, workerData } from "node:worker_threads"
import type { Ancestry } from "./Ancestry.ts"

const { id, mark, parent, path } = workerData as Ancestry & { readonly path: string; readonly mark: string }

/** Leaves WAL mode, marks the database as a copy, and returns the result of `quick_check`: "ok" if it is intact. */
const checkCopy = (): unknown => {
  using copy = new DatabaseSync(path)
  // A copy inherits the mode of write-ahead logs, in which a file alone may be incomplete.
  copy.exec("PRAGMA journal_mode = DELETE")
  copy.exec(`BEGIN;
    DROP TABLE IF EXISTS ${mark};
    CREATE TABLE ${mark} AS SELECT ${parent} AS parent;
    PRAGMA application_id = ${id};
    COMMIT`)
  return copy.prepare("PRAGMA quick_check(1)").get()?.quick_check
}

parentPort!.postMessage(checkCopy())
