/**
 * Checks and writes the format mark of a data folder.
 */
import { Effect, type FileSystem, Schema } from "effect"
import { existsSync } from "node:fs"
import { join } from "node:path"
import { decodeDocument, readDocument, writeJson } from "../config/ConfigurationFile.ts"
import { currentFormat, formatRefusals, refusalOf, unmarkedFormat } from "./Format.ts"
import { formatOfFile } from "./SqliteFormat.ts"

export const formatFile = "lignum-format.json"

const Mark = Schema.Struct({ format: Schema.Int.check(Schema.isGreaterThanOrEqualTo(1)) })

/** The data folder has a format that this version must not change, or its mark is damaged. Nothing was changed. */
export class FolderFormatRefused extends Schema.TaggedError<FolderFormatRefused>()("FolderFormatRefused", {
  folder: Schema.String,
  problem: Schema.String,
  cure: Schema.String
}) {
  override get message() {
    return `cannot use the data folder ${this.folder}: ${this.problem}. ${this.cure}`
  }
}

type WithFolder<A> = Effect.Effect<A, FolderFormatRefused, FileSystem.FileSystem>

/** Reads the format number from a data folder's `lignum-format.json`. Fails if that file cannot be read or decoded. */
const readMark = (folder: string): WithFolder<number> =>
  readDocument(join(folder, formatFile)).pipe(
    // A newer version may write more fields.
    Effect.flatMap((document) => decodeDocument(Mark, document, "ignore")),
    Effect.mapBoth({
      onSuccess: ({ format }) => format,
      onFailure: ({ reason }) =>
        new FolderFormatRefused({
          folder,
          problem: `its mark ${formatFile} cannot be read (${reason})`,
          cure: "Restore that file from a copy, or delete it: the database's own mark then decides."
        })
    })
  )

/**
 * Reads a data folder's format from its mark, or else from its database. A folder with neither has `unmarkedFormat`.
 * Returns undefined if the database cannot be read now.
 */
const readFolderFormat = (folder: string, database: string): WithFolder<number | undefined> =>
  Effect.suspend(() => {
    if (existsSync(join(folder, formatFile))) return readMark(folder)
    const file = join(folder, database)
    return Effect.succeed(existsSync(file) ? formatOfFile(file) : unmarkedFormat)
  })

/**
 * Refuses a folder that this version must not change. Writes nothing.
 *
 * @param database name of the folder's SQLite file, which need not exist
 */
export const checkFolderFormat = (folder: string, database: string): WithFolder<number | undefined> =>
  Effect.tap(readFolderFormat(folder, database), (format) => {
    const refusal = format === undefined ? undefined : refusalOf(format)
    return refusal === undefined ? Effect.void : new FolderFormatRefused({ folder, ...formatRefusals[refusal] })
  })

/**
 * Checks a folder as {@link checkFolderFormat} does, and marks it with the current format. It leaves the mark as it is
 * if the format cannot be read now, and ignores a failed write.
 */
export const markFolder = (folder: string, database: string): WithFolder<void> =>
  Effect.flatMap(checkFolderFormat(folder, database), (format) => {
    const file = join(folder, formatFile)
    if (format === undefined || (format === currentFormat && existsSync(file))) return Effect.void
    // If the disk is full or read-only, the next write reports it.
    return Effect.ignore(writeJson(file, { format: currentFormat }, 0o600))
  })
