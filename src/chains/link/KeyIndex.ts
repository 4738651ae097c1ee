/**
 * The *index* of the proving-key folders that a link brings (LK-9). It lists each file with its hash, and the link's
 * *digest* is the SHA-256 of its text. So no server can alter a file unnoticed.
 */
import { Schema } from "effect"
import { createHash, hash } from "node:crypto"
import { createReadStream } from "node:fs"
import { Bytes32 } from "../../domain/Hash.ts"
import { ProofSystemId } from "../../domain/Proof.ts"

export const maxFolderBytes = 8 * 2 ** 30
export const maxFiles = 10_000
export const maxIndexBytes = 16 * 2 ** 20

/** Whether a text has the form of a SHA-256 hash in lower case. */
export const isSha256 = (text: string): boolean => /^[\da-f]{64}$/.test(text)

/** Whether a relative path is safe on every machine: it stays below its folder, is visible, and prints as it is. */
export const isPortableName = (name: string): boolean =>
  name.length <= 200 && name.split("/").every((part) => /^[\w@+=,()[\]~-][\w@+=,()[\]~. -]*$/.test(part))

/** Returns a name that is also another file's or folder's name on a file system that ignores case. */
export const findClash = (names: ReadonlyArray<string>): string | undefined => {
  const lower = names.map((name) => name.toLowerCase())
  const taken = new Set(lower.flatMap((name) => Array.from(name.matchAll(/\//g), ({ index }) => name.slice(0, index))))
  return names.find((_, i) => taken.size === taken.add(lower[i]!).size)
}

const IndexedFile = Schema.Struct({
  name: Schema.String.check(Schema.makeFilter((name: string) => isPortableName(name) || "a plain name in the folder")),
  size: Schema.Natural,
  sha256: Schema.String.check(Schema.makeFilter(isSha256)),
  isExecutable: Schema.Boolean
})
export type IndexedFile = typeof IndexedFile.Type

/** Returns the sum of the files' sizes in bytes. */
export const sizeOf = (files: ReadonlyArray<Pick<IndexedFile, "size">>): number =>
  files.reduce((sum, { size }) => sum + size, 0)

const IndexedFolder = Schema.Struct({
  /** The system and the keys repeat the manifest, so that a reader can ask L1 before it fetches gigabytes. */
  system: ProofSystemId,
  verifyingKeys: Bytes32,
  files: Schema.Array(IndexedFile).check(
    Schema.isMaxLength(maxFiles),
    Schema.makeFilter((files: ReadonlyArray<IndexedFile>) => {
      if (sizeOf(files) > maxFolderBytes) return `a folder of at most ${maxFolderBytes / 2 ** 30} GiB`
      return findClash(files.map(({ name }) => name)) === undefined || "a different name for each file"
    })
  )
})
export type IndexedFolder = typeof IndexedFolder.Type

export const KeyIndex = Schema.Struct({ folders: Schema.Array(IndexedFolder).check(Schema.isMaxLength(16)) })
export type KeyIndex = typeof KeyIndex.Type

/** The index as the text that the digest covers. */
export const KeyIndexText = Schema.fromJsonString(KeyIndex)

/** Computes the digest of an index's text. */
export const digestOf = (text: string): string => hash("sha256", text)

/** Computes a file's SHA-256, with one chunk in memory at a time. */
export const hashFile = async (path: string): Promise<string> => {
  const sha256 = createHash("sha256")
  for await (const chunk of createReadStream(path, { highWaterMark: 2 ** 18 })) sha256.update(chunk as Buffer)
  return sha256.digest("hex")
}
