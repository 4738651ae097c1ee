/**
 * Records which backups a database continues, so that only those are deleted.
 *
 * Each copy gets a random id, which is written into the header of both the copy and the database. The id that it
 * replaces moves to a table, so a copy knows its ancestors even if some of them have left the folder. A database that was
 * made anew, or restored from an older state, lacks the id of the newest copy, and so that copy stays. Neither a size nor
 * a date could tell these cases from an ordinary change.
 */
import { Effect, Random } from "effect"
import { DatabaseSync } from "node:sqlite"
import { pathToFileURL } from "node:url"
import { listCopies } from "./Copies.ts"

const ancestorTable = "lignum_ancestors"

/** The maximum number of ids in that table. An older copy counts as unrelated. */
const maxAncestors = 10_000

/** Chooses the id of a database's next copy. */
export const chooseCopyId: Effect.Effect<number> = Random.nextIntBetween(1, 2 ** 31 - 1)

/** Returns the statements that make `id` the last copy of a database, or the id of a copy itself. */
export const sqlToRecordCopy = (
  id: number
): string => `CREATE TABLE IF NOT EXISTS ${ancestorTable} (id INTEGER NOT NULL);
  INSERT INTO ${ancestorTable} SELECT application_id FROM pragma_application_id WHERE application_id != 0;
  DELETE FROM ${ancestorTable} WHERE rowid <= (SELECT max(rowid) FROM ${ancestorTable}) - ${maxAncestors};
  PRAGMA application_id = ${id};`

/** Writes a finished copy's id into its database. If that fails, as for a read-only file, the copy is never deleted. */
export const recordCopy = (database: DatabaseSync, id: number): void => {
  try {
    database.exec(sqlToRecordCopy(id))
  } catch {
    // The copy itself is complete.
  }
}

/** Returns the column `id` of a query on a copy. Returns no ids if the copy is damaged. */
const readIds = (path: string, query: string): ReadonlyArray<unknown> => {
  try {
    using copy = new DatabaseSync(new URL("?immutable=1", pathToFileURL(path)), { readOnly: true })
    return copy.prepare(query).all().map(({ id }) => id)
  } catch {
    return []
  }
}

interface SortedCopies {
  /** The copies that the newest one continues, newest first. */
  readonly ancestors: ReadonlyArray<string>
  /** The copies that may have data which the newest one never had, oldest first. */
  readonly unrelated: ReadonlyArray<string>
}

/** Sorts a database's other copies by whether the copy `newest` continues them. */
export const relateCopies = async (file: string, newest: string): Promise<SortedCopies> => {
  const ids = new Set(readIds(newest, `SELECT id FROM ${ancestorTable}`))
  const others = (await listCopies(file)).filter((each) => each !== newest)
  const isAncestor = (copy: string): boolean =>
    ids.has(readIds(copy, "SELECT application_id AS id FROM pragma_application_id")[0])
  const ancestors = others.filter(isAncestor).toReversed()
  return { ancestors, unrelated: others.filter((copy) => !ancestors.includes(copy)) }
}

/** Says why a copy that the database `file` does not continue is still there, and what to do. */
export const explainUnrelated = (file: string, copy: string): string =>
  `${copy} is kept, because it may have data that ${file} lacks. If not, delete it.`
