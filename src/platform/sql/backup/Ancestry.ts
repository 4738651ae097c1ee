/**
 * Records which backups a database continues, so that only those are deleted.
 *
 * Each copy gets a random id, which is also written into the database's header. The next copy stores that id as its
 * parent. A database that was made anew, or restored from an older state, lacks the id of the newest copy. That copy
 * then never becomes a parent, and stays. Neither a size nor a date could tell these cases from an ordinary change.
 */
import { Effect, Random } from "effect"
import { DatabaseSync } from "node:sqlite"
import { pathToFileURL } from "node:url"
import { copyMark, listCopies } from "./Copies.ts"

export interface Ancestry {
  readonly id: number
  /** The id of the database's previous copy, or 0 if it had none. */
  readonly parent: number
}

/** Returns the id of the last copy whose data a database continues, or 0. */
export const readLastCopyId = (database: DatabaseSync): number =>
  Number(database.prepare("PRAGMA application_id").get()?.application_id)

/** Chooses the ids for a database's next copy. */
export const chooseAncestry = (parent: number): Effect.Effect<Ancestry> =>
  Effect.map(Random.nextIntBetween(1, 2 ** 31 - 1), (id) => ({ id, parent }))

/** Writes a finished copy's id into its database. If that fails, as for a read-only file, the copy is never deleted. */
export const recordCopy = (database: DatabaseSync, { id }: Ancestry): void => {
  try {
    database.exec(`PRAGMA application_id = ${id}`)
  } catch {
    // The copy itself is complete.
  }
}

/** Reads a copy's ids. Returns undefined if it is damaged or has none. */
const readAncestry = (path: string): Ancestry | undefined => {
  try {
    using copy = new DatabaseSync(new URL("?immutable=1", pathToFileURL(path)), { readOnly: true })
    return { id: readLastCopyId(copy), parent: Number(copy.prepare(`SELECT parent FROM ${copyMark}`).get()?.parent) }
  } catch {
    return undefined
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
  const ancestors: Array<string> = []
  const unrelated: Array<string> = []
  let wanted = readAncestry(newest)?.parent
  for (const copy of (await listCopies(file)).filter((each) => each !== newest).toReversed()) {
    const ancestry = readAncestry(copy)
    if (ancestry === undefined || ancestry.id !== wanted) unrelated.unshift(copy)
    else {
      ancestors.push(copy)
      wanted = ancestry.parent
    }
  }
  return { ancestors, unrelated }
}
