/**
 * Copies an open database while its connection keeps writing. A copy gets its name only when it is checked and on the
 * disk. Then the older copies that it continues are deleted, except for one.
 */
import { Clock, Effect } from "effect"
import { once } from "node:events"
import { fdatasyncSync } from "node:fs"
import { mkdir, open, rm, stat } from "node:fs/promises"
import { basename, join } from "node:path"
import { backup, type DatabaseSync } from "node:sqlite"
import { Worker } from "node:worker_threads"
import { reasonOf } from "../../errors/SystemFault.ts"
import { publishFile } from "../../files/DurableFile.ts"
import { expectFree, minFreeBytes } from "../../files/FreeSpace.ts"
import { moduleUrl } from "../../process/ModuleUrl.ts"
import { BackupFailed, backupFolderOf, copyMark, nextCopyPath } from "./Copies.ts"
import { chooseCopyId, recordCopy, relateCopies, sqlToRecordCopy } from "./Ancestry.ts"
import { passToOwner } from "../../files/Ownership.ts"

/** The pages that one backup step copies, which are 2 MB. The connection waits while a step runs. */
const pagesPerStep = 500

/**
 * The maximum number of attempts to start a backup. Node gives up if the first step meets an open transaction. Later
 * steps wait for it.
 */
const maxStarts = 100

const sqliteCorrupt = 11

/** Says that a database is damaged, with SQLite's finding and the remedy. */
const explainDamage = (finding: string): string =>
  `it or its copy is damaged (${finding}). Check the disk, and try again. The earlier backups are kept`

/** Says why a step of a backup failed. */
const explainFailure = (error: { readonly errcode?: number }): string =>
  error.errcode === sqliteCorrupt ? explainDamage(reasonOf(error)) : reasonOf(error)

/** Copies an open database to a new file with SQLite's online backup, and flushes each step. Retries a failed start. */
const copyPages = async (database: DatabaseSync, file: string, path: string, signal: AbortSignal): Promise<void> => {
  await using target = await open(path, "wx", (await stat(file)).mode)
  passToOwner(path)
  let hasBegun = false
  const progress = (): void => {
    hasBegun = true
    signal.throwIfAborted()
    // Otherwise the last step would flush the whole copy, and the connection would wait for that.
    fdatasyncSync(target.fd)
  }
  for (let starts = 1;; starts++) {
    try {
      return void await backup(database, path, { rate: pagesPerStep, progress })
    } catch (error) {
      if (hasBegun || starts === maxStarts) throw error
    }
  }
}

/** Marks a new backup and checks its integrity in a worker thread. Rejects if it is damaged. */
const checkCopy = async (path: string, id: number, signal: AbortSignal): Promise<void> => {
  const script = moduleUrl("./CopyCheckWorker.ts", import.meta.url)
  await using checker = new Worker(script, { workerData: { path, mark: copyMark, recordId: sqlToRecordCopy(id) } })
  const [finding] = await once(checker, "message", { signal })
  if (finding !== "ok") throw new Error(explainDamage(finding))
}

/** Deletes the copies that `newest` continues, except for the latest of them. */
const deleteOlderCopies = async (file: string, newest: string): Promise<void> => {
  const { ancestors } = await relateCopies(file, newest)
  for (const copy of ancestors.slice(1).toReversed()) await rm(copy)
}

/**
 * Makes a checked backup of an open database, deletes the copies that it replaces, and returns its path. Only one call
 * for a file may run at a time.
 */
export const copyDatabase = Effect.fnUntraced(function*(
  database: DatabaseSync,
  file: string
): Effect.fn.Return<string, BackupFailed> {
  // An interrupt waits for the step, because closing a connection in the middle of its backup would crash Node.
  const step = <A>(work: (signal: AbortSignal) => Promise<A>): Effect.Effect<A, BackupFailed> =>
    Effect.callback((resume, signal) => {
      const ended = work(signal).then(
        (result) => resume(Effect.succeed(result)),
        (error) => resume(Effect.fail(new BackupFailed({ file, reason: explainFailure(error) })))
      )
      return Effect.promise(() => ended)
    })
  const folder = backupFolderOf(file)
  const unfinished = join(folder, `${basename(file)}.partial`)
  const removeUnfinished = step(() => {
    return Promise.all([unfinished, `${unfinished}-journal`].map((path) => rm(path, { force: true })))
  })

  yield* step(async () => {
    if (await mkdir(folder, { recursive: true })) passToOwner(folder, file)
  })
  yield* removeUnfinished
  const { size } = yield* step(() => stat(file))
  yield* Effect.mapError(expectFree(folder, size + minFreeBytes), ({ reason }) => new BackupFailed({ file, reason }))

  const now = yield* Clock.currentTimeMillis
  const copy = yield* step(() => nextCopyPath(file, now))
  const id = yield* chooseCopyId
  const write = step(async (signal) => {
    await copyPages(database, file, unfinished, signal)
    await checkCopy(unfinished, id, signal)
    await publishFile(unfinished, copy)
    recordCopy(database, id)
    await deleteOlderCopies(file, copy)
  })
  yield* Effect.onError(write, () => Effect.ignore(removeUnfinished))
  return copy
})
