/**
 * Defines the paths of a database's backups. They are in the folder `backups` beside it, and their names sort in the
 * order in which they were made.
 *
 * Example: a copy of `rollup/ledger.db` is `rollup/backups/ledger-2027-01-08T11-20-00.000Z.db`.
 */
import { Schema } from "effect"
import { glob } from "node:fs/promises"
import { dirname, join, parse } from "node:path"

/**
 * A backup has failed. The database is unchanged. Unless only the deletion of older copies has failed, no copy was made
 * or deleted.
 */
export class BackupFailed extends Schema.TaggedError<BackupFailed>()("BackupFailed", {
  file: Schema.String,
  reason: Schema.String
}) {
  override get message(): string {
    return `cannot back up ${this.file}: ${this.reason}`
  }
}

/** A table that only a copy has. It tells a program that its database was restored. */
export const copyMark = "lignum_backup"

/** Returns the path of the `backups` folder beside a database file. */
export const backupFolderOf = (file: string): string => join(dirname(file), "backups")

/** Returns the path of the backup of `file` that is made at `time`, in milliseconds since 1970. */
export const copyPathAt = (file: string, time: number): string => {
  const stamp = new Date(time).toISOString().replaceAll(":", "-")
  return join(backupFolderOf(file), `${parse(file).name}-${stamp}.db`)
}

/** Returns the time in a copy's name, in milliseconds since 1970. */
export const timeOfCopy = (path: string): number =>
  Date.parse(path.replace(/^.*(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-([\d.]+Z)\.db$/s, "$1:$2:$3"))

/**
 * Returns the path for a database's next copy. It has the time `now`, unless an earlier copy has a later one, because
 * the clock was wrong. It then has the next millisecond, so that it still sorts last.
 */
export const nextCopyPath = async (file: string, now: number): Promise<string> => {
  const times = (await listCopies(file)).map(timeOfCopy).filter(Number.isFinite)
  return copyPathAt(file, Math.max(now, ...times.map((time) => time + 1)))
}

/** Returns the paths of a database's copies, oldest first. */
export const listCopies = async (file: string): Promise<ReadonlyArray<string>> => {
  const folder = backupFolderOf(file)
  const isCopy = new RegExp(`^${RegExp.escape(parse(file).name)}-[\\d-]+T[\\d.-]+Z\\.db$`)
  const names = await Array.fromAsync(glob("*.db", { cwd: folder }))
  return names.filter((name) => isCopy.test(name)).toSorted().map((name) => join(folder, name))
}
