/**
 * Temporary folders, which even a killed process does not leave behind for good.
 *
 * The owner of a folder holds a lock on a file in it. The system releases that lock when the process ends, so any
 * process can tell which folders are abandoned.
 */
import { Effect, Scope, Semaphore } from "effect"
import { execFile } from "node:child_process"
import { accessSync, constants, existsSync } from "node:fs"
import { mkdtemp, readdir, rename, rm } from "node:fs/promises"
import { tmpdir } from "node:os"
import { basename, join } from "node:path"
import { promisify } from "node:util"
import { deleteIfOrphaned } from "../process/Watched.ts"
import { type FileLock, tryLockFile } from "./FileLock.ts"
import { type WriteFailed, writing } from "./HashedFile.ts"
import { makeFolderSync, passToOwner } from "./Ownership.ts"

const prefix = "lignum-scratch-"
const lockName = ".lock"

/** Tries to lock a scratch folder's lock file. Returns undefined if another holder has it. */
const lock = (folder: string): FileLock | undefined => tryLockFile(join(folder, lockName))

/** Deletes a folder with all its contents, also those that a program has made read-only. A missing one is no error. */
const remove = async (folder: string): Promise<void> => {
  const removeAll = (): Promise<void> => rm(folder, { recursive: true, force: true, maxRetries: 2 })
  await removeAll().catch(() => promisify(execFile)("chmod", ["-R", "u+rwX", folder]).then(removeAll, removeAll))
}

/**
 * Returns the folder in which a process without a data folder keeps large files: `TMPDIR` if set, else /var/tmp,
 * because /tmp is often in memory. If /var/tmp is not writable, it returns the system's temporary folder.
 */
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
      makeFolderSync(parent, 0o700)
      // It gets its name only when it is locked. Otherwise it would look abandoned.
      const unnamed = await mkdtemp(join(parent, `.${prefix}`))
      passToOwner(unnamed)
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
      writing(folder, () => remove(folder).finally(() => held?.close())).pipe(
        Effect.catch(({ reason }) => Effect.logWarning(`cannot delete ${folder}: ${reason}`))
      )
  ).pipe(Effect.map(({ folder }) => folder))

/**
 * Deletes abandoned scratch folders in `parent`, and returns an effect that gives the path of this process's own. That
 * folder is made at first use, and again if it was deleted. It goes at once if this process is killed.
 */
export const lastingScratchFolder = Effect.fnUntraced(function*(
  parent: string
): Effect.fn.Return<Effect.Effect<string, WriteFailed>, never, Scope.Scope> {
  yield* removeAbandoned(parent)
  // It closes after all that the caller starts later, however late the root is made.
  const scope = yield* Scope.fork(yield* Effect.scope)
  const oneAtATime = yield* Semaphore.make(1)
  let root = ""
  return oneAtATime.withPermit(Effect.gen(function*() {
    // The system may have deleted a root that was not used for days.
    if (root === "" || !existsSync(join(root, lockName)))
      root = yield* Scope.provide(Effect.tap(scratchFolder(parent), deleteIfOrphaned), scope)
    return root
  }))
})

/**
 * Returns an effect that makes a new short-lived folder in a part of a scratch folder, and deletes it with its
 * scope.
 */
export const foldersIn = (
  scratch: Effect.Effect<string, WriteFailed>,
  part: string
): Effect.Effect<string, WriteFailed, Scope.Scope> => {
  let count = 0
  const make = Effect.gen(function*() {
    const folder = join(yield* scratch, part, String(++count))
    yield* writing(folder, async () => makeFolderSync(folder, 0o700))
    return folder
  })
  return Effect.acquireRelease(make, (folder) => Effect.ignore(writing(folder, () => remove(folder))))
}

/**
 * Returns an effect that makes a new short-lived folder each time it runs. All of them share one scratch folder in
 * `parent`.
 */
export const scratchFolders = (
  parent: string
): Effect.Effect<Effect.Effect<string, WriteFailed, Scope.Scope>, never, Scope.Scope> =>
  Effect.map(lastingScratchFolder(parent), (scratch) => foldersIn(scratch, "files"))

/** Deletes the folders in `parent` whose processes have ended. */
export const removeAbandoned = (parent: string): Effect.Effect<void> =>
  Effect.promise(async () => {
    const entries = await readdir(parent, { withFileTypes: true }).catch(() => [])
    for (const entry of entries.filter((each) => each.isDirectory() && each.name.startsWith(prefix))) {
      try {
        const held = lock(join(parent, entry.name))
        held?.close()
        if (held !== undefined) await remove(join(parent, entry.name))
      } catch {
        // A folder that this user cannot lock or delete stays.
      }
    }
  })
