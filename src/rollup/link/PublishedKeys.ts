/**
 * The folder `published-keys` beside a team's `join.json`. It has a record for each digest that a link has ever named,
 * and the file `current` with the newest digest. The link's server serves only what these records list.
 */
import { Effect, FileSystem, type PlatformError, Schema } from "effect"
import { existsSync, readFileSync } from "node:fs"
import { dirname, resolve } from "node:path"
import { digestOf, isSha256 } from "../../chains/link/KeyIndex.ts"
import { writeJson } from "../../platform/config/ConfigurationFile.ts"
import { writeDurably } from "../../platform/files/DurableFile.ts"

export const Publication = Schema.Struct({
  /** The text of the index. */
  index: Schema.String,
  /** The path of each folder in the index. Relative paths start at the folder of `join.json`. */
  folders: Schema.Array(Schema.String),
  /** The content of files that a later command may rewrite, in base64, by their hashes. */
  kept: Schema.Record(Schema.String, Schema.String)
})
export type Publication = typeof Publication.Type

/** Returns the path of a file in `published-keys`. */
const pathOf = (joinPath: string, name: string): string => resolve(dirname(joinPath), "published-keys", name)

/** Returns the path of a digest's record. */
export const publicationPath = (joinPath: string, digest: string): string => pathOf(joinPath, `${digest}.json`)

/** Whether the team has ever published a folder, or has deployed with a version of lignum that does so. */
export const isPublishing = (joinPath: string): boolean => existsSync(pathOf(joinPath, "."))

/** Makes `isPublishing` true. */
export const beginPublishing = (
  joinPath: string
): Effect.Effect<void, PlatformError.PlatformError, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fs) => fs.makeDirectory(pathOf(joinPath, "."), { recursive: true }))

/** Reads the digest that the rollup's link names at present. Undefined if the link brings no folder. */
export const readCurrentDigest = (joinPath: string): string | undefined => {
  try {
    const digest = readFileSync(pathOf(joinPath, "current"), "utf8").trim()
    return isSha256(digest) ? digest : undefined
  } catch {
    return undefined
  }
}

/** Records a publication, and makes it the current one. Without a publication, the link brings no folder from now on. */
export const storePublication = Effect.fnUntraced(function*(
  joinPath: string,
  publication: Publication | undefined
): Effect.fn.Return<void, PlatformError.PlatformError, FileSystem.FileSystem> {
  const fs = yield* FileSystem.FileSystem
  if (publication === undefined) return yield* fs.remove(pathOf(joinPath, "current"), { force: true })
  const digest = digestOf(publication.index)
  const path = publicationPath(joinPath, digest)
  // A restart on a full disk must need no write.
  const stored = yield* Effect.orElseSucceed(fs.readFileString(path), () => "")
  if (stored.trim() !== JSON.stringify(publication, null, 2)) yield* writeJson(path, publication)
  if (readCurrentDigest(joinPath) !== digest) yield* writeDurably(pathOf(joinPath, "current"), `${digest}\n`)
})
