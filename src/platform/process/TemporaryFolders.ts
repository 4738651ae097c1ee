/**
 * Temporary folders that are deleted even if this process is killed.
 */
import { Effect, type Scope } from "effect"
import { type ChildProcess, spawn } from "node:child_process"
import { mkdtempSync } from "node:fs"
import fs from "node:fs/promises"
import os from "node:os"
import path from "node:path"

/** A shell script that deletes a folder when its input closes. A dying program may still write there. */
const deleteAtEnd = `read -r _; rm -rf -- "$1" || { sleep 1; rm -rf -- "$1"; }`

/** A folder, and the process that deletes it when this one ends. */
interface Root {
  readonly folder: string
  readonly cleaner: ChildProcess
}

const makeRoot = (prefix: string): Root => {
  const folder = mkdtempSync(path.resolve(os.tmpdir(), prefix))
  const cleaner = spawn("sh", ["-c", deleteAtEnd, "sh", folder], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"]
  })
  // Without the cleaner, the folder is still deleted with its scope.
  return { folder, cleaner: cleaner.on("error", () => {}) }
}

const remove = (folder: string): Effect.Effect<void> => Effect.ignore(Effect.tryPromise(() => fs.rm(folder, { recursive: true, force: true, maxRetries: 2 })))

/** Makes an empty folder that only this user can read. It is deleted with the scope. */
export type MakeFolder = Effect.Effect<string, Error, Scope.Scope>

/** Makes folders below one root, whose name starts with `prefix`. The root is made when it is needed. */
export const temporaryFolders = Effect.fnUntraced(function*(
  prefix: string
): Effect.fn.Return<MakeFolder, never, Scope.Scope> {
  let root: Root | undefined
  let count = 0
  yield* Effect.addFinalizer(() => {
    if (root === undefined) return Effect.void
    const { cleaner, folder } = root
    return Effect.map(remove(folder), () => cleaner.kill())
  })
  const make = async (): Promise<string> => {
    root ??= makeRoot(prefix)
    const folder = path.join(root.folder, String(++count))
    // The system may have deleted a root that was not used for days.
    await fs.mkdir(folder, { recursive: true, mode: 0o700 })
    return folder
  }
  return Effect.acquireRelease(Effect.tryPromise({ try: make, catch: (error) => error as Error }), remove)
})
