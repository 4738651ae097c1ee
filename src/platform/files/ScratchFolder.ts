/**
 * Temporary folders for large files, which even a killed process does not leave behind for good.
 *
 * The owner of a folder holds SQLite's lock on an empty database in it. The system releases that
 * lock when the process ends, so any process can tell which folders are abandoned.
 */
import { Effect, type Scope } from "effect"
import { accessSync, constants } from "node:fs"
import { mkdir, mkdtemp, readdir, rename, rm } from "node:fs/promises"
import { tmpdir } from "node:os"
import { basename, join } from "node:path"
import { DatabaseSync } from "node:sqlite"
import { type WriteFailed, writing } from "./HashedFile.ts"

const prefix = "lignum-scratch-"

/** Throws if another owner has the lock. */
const lock = (folder: string): DatabaseSync => {
  const database = new DatabaseSync(join(folder, ".lock"), { timeout: 0 })
  try {
    database.exec("PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE")
    return database
  } catch (error) {
    database.close()
    throw error
  }
}

const remove = (folder: string): Promise<void> => rm(folder, { recursive: true, force: true })

/** Where a process without a data folder keeps large files. /tmp is often in memory, /var/tmp is not. */
export const temporaryDisk = (): string => {
  if (process.env["TMPDIR"]) return tmpdir()
  try {
    accessSync("/var/tmp", constants.W_OK)
    return "/var/tmp"
  } catch {
    return tmpdir()
  }
}

/** Makes a folder in `parent`, and deletes it with its files when the scope closes. */
export const scratchFolder = (parent: string): Effect.Effect<string, WriteFailed, Scope.Scope> =>
  Effect.acquireRelease(
    writing(parent, async () => {
      await mkdir(parent, { recursive: true })
      // It gets its name only when it is locked. Otherwise it would look abandoned.
      const unnamed = await mkdtemp(join(parent, `.${prefix}`))
      const folder = join(parent, basename(unnamed).slice(1))
      try {
        const held = lock(unnamed)
        await rename(unnamed, folder)
        return { folder, held }
      } catch (error) {
        await remove(unnamed)
        throw error
      }
    }),
    ({ folder, held }) =>
      writing(folder, () => remove(folder).finally(() => held.close())).pipe(
        Effect.catch(({ reason }) => Effect.logWarning(`cannot delete ${folder}: ${reason}`))
      )
  ).pipe(Effect.map(({ folder }) => folder))

/** Deletes the folders in `parent` whose processes have ended. */
export const removeAbandoned = (parent: string): Effect.Effect<void> =>
  Effect.promise(async () => {
    const entries = await readdir(parent, { withFileTypes: true }).catch(() => [])
    for (const entry of entries.filter((each) => each.isDirectory() && each.name.startsWith(prefix))) {
      try {
        lock(join(parent, entry.name)).close()
        await remove(join(parent, entry.name))
      } catch {
        // It is in use, or belongs to another user.
      }
    }
  })
