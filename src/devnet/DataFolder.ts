/**
 * The folder with a devnet's persistent data.
 */
import { Effect, FileSystem, type Scope } from "effect"
import { join, resolve } from "node:path"
import { type FolderFormatRefused, markFolder } from "../platform/formats/FolderFormat.ts"
import { DataFolderUnusable } from "./DevnetConfig.ts"

/**
 * Opens the given folder, creates it if necessary, and marks its format. Without one, makes a temporary folder that is
 * deleted with the scope.
 */
export const openDataFolder = Effect.fnUntraced(function*(
  data: string | undefined
): Effect.fn.Return<string, DataFolderUnusable | FolderFormatRefused, FileSystem.FileSystem | Scope.Scope> {
  const fs = yield* FileSystem.FileSystem
  const path = data === undefined ? "the system's temporary folder" : resolve(data)
  const unusable = (reason: string) => () => new DataFolderUnusable({ path, reason })
  if (data === undefined) {
    return yield* Effect.mapError(
      fs.makeTempDirectoryScoped({ prefix: "lignum-" }),
      unusable("this user cannot create a folder there")
    )
  }
  yield* Effect.mapError(
    fs.makeDirectory(path, { recursive: true }),
    unusable("it is not a folder and cannot be created")
  )
  yield* Effect.mapError(
    fs.access(path, { readable: true, writable: true }),
    unusable("this user may not read and write it")
  )
  yield* markFolder(path, "ledger.db")
  return path
})

/** Fails if the folder already has a devnet, because a scenario needs a new rollup with its own parameters. */
export const requireFresh = Effect.fnUntraced(function*(
  data: string | undefined,
  scenario: string
): Effect.fn.Return<void, DataFolderUnusable, FileSystem.FileSystem> {
  const fs = yield* FileSystem.FileSystem
  if (data === undefined || !(yield* Effect.orElseSucceed(fs.exists(join(data, "ledger.db")), () => false))) return
  return yield* new DataFolderUnusable({
    path: resolve(data),
    reason: `it already has a devnet, but the scenario ${scenario} needs a new one`
  })
})

/**
 * Fails if the first operator's data does not match the number of hosts. A single host keeps its data in its own store,
 * and several hosts share a database. Neither is converted into the other.
 */
export const requireHosts = Effect.fnUntraced(function*(
  folder: string,
  { lone, shared }: { readonly lone: string; readonly shared: string },
  hosts: number
): Effect.fn.Return<void, DataFolderUnusable, FileSystem.FileSystem> {
  const fs = yield* FileSystem.FileSystem
  const other = hosts === 1 ? shared : lone
  if (!(yield* Effect.orElseSucceed(fs.exists(other), () => false))) return
  return yield* new DataFolderUnusable({
    path: folder,
    reason: hosts === 1
      ? "its first operator runs on several hosts: set their number with --hosts"
      : "its first operator runs on one host: leave --hosts out"
  })
})
