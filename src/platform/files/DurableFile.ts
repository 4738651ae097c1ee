/**
 * Writes files that survive a power cut.
 *
 * Renaming alone does not do that: the new name may reach the disk before the content, and the file is then empty. So
 * the content is flushed before the rename, and the folder, which holds the name, after it.
 */
import { Effect, FileSystem, type PlatformError } from "effect"
import { open, readdir, rename } from "node:fs/promises"
import { dirname, join, relative } from "node:path"
import { passToOwner } from "./Ownership.ts"

/** Opens a file or folder, and flushes it to the disk with fsync. */
const flush = async (path: string): Promise<void> => {
  const handle = await open(path)
  await handle.sync().finally(() => handle.close())
}

/**
 * Flushes a folder's entries to disk, and ignores a failure: some file systems cannot do it, and a folder may be
 * unreadable.
 */
export const flushFolder = (folder: string): Promise<void> => flush(folder).catch(() => undefined)

/**
 * Replaces a file atomically.
 *
 * @param mode the file's permissions, by default those that the user gives to all new files
 */
export const writeDurably = Effect.fnUntraced(function*(
  path: string,
  content: string | Uint8Array,
  mode = 0o666
): Effect.fn.Return<void, PlatformError.PlatformError, FileSystem.FileSystem> {
  const fs = yield* FileSystem.FileSystem
  const temporary = `${path}.tmp`
  // A file that a crash has left behind would keep its own permissions.
  yield* fs.remove(temporary, { force: true })
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content
  yield* Effect.scoped(
    Effect.flatMap(fs.open(temporary, { flag: "wx", mode }), (file) => Effect.andThen(file.writeAll(bytes), file.sync))
  )
  passToOwner(temporary, path)
  yield* fs.rename(temporary, path)
  yield* Effect.promise(() => flushFolder(dirname(path)))
})

/** Gives a finished file its final name, once the file is on the disk. */
export const publishFile = async (unfinished: string, file: string): Promise<void> => {
  await flush(unfinished)
  await rename(unfinished, file)
  passToOwner(file)
  await flushFolder(dirname(file))
}

/** Gives a finished folder its final name, once all of its files are on the disk. */
export const publishFolder = async (unfinished: string, folder: string): Promise<void> => {
  const entries = await readdir(unfinished, { recursive: true, withFileTypes: true })
  for (const entry of entries) await (entry.isFile() ? flush : flushFolder)(join(entry.parentPath, entry.name))
  await flushFolder(unfinished)
  await rename(unfinished, folder)
  passToOwner(folder)
  for (const { name, parentPath } of entries) passToOwner(join(folder, relative(unfinished, parentPath), name))
  await flushFolder(dirname(folder))
}
