/**
 * Reads the batches in the data folder of `--import-from`. It changes no data there, and skips what it cannot decode.
 */
import { Effect, Option, Schema } from "effect"
import { existsSync, realpathSync } from "node:fs"
import { resolve } from "node:path"
import { Batch } from "../../domain/source/Batch.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { describeError } from "../../platform/errors/InnermostReason.ts"
import { readUntouched } from "../../platform/formats/SqliteFormat.ts"

export interface OldBatches {
  readonly path: string
  /** Reads the batches from `first` to `last`, both included. */
  readonly between: (first: number, last: number) => Effect.Effect<ReadonlyArray<Batch>>
}

const decode = Schema.decodeUnknownOption(Schema.fromJsonString(Batch))

/** Reads the batches from `first` to `last` out of an SQLite file, and skips oversized or undecodable rows. */
const read = (path: string, first: number, last: number): ReadonlyArray<Batch> =>
  readUntouched(path, (database) => {
    // A view of that name would run a query of the file's author.
    const isTable = database.prepare("PRAGMA table_list(batch)").get()?.type === "table"
    if (!isTable) throw new Error("it has no table of batches")
    const rows = database.prepare("SELECT json FROM batch WHERE number BETWEEN ? AND ? AND length(json) < 4096 LIMIT ?")
    return rows.all(first, last, Math.max(last - first + 1, 0)).flatMap(({ json }) => Option.toArray(decode(json)))
  })

/**
 * Opens the batches of an old data folder for reading. Fails if they are missing, unreadable or the validator's own.
 *
 * @param data the validator's own folder
 */
export const openOldBatches = Effect.fnUntraced(function*(
  folder: string,
  data: string
): Effect.fn.Return<OldBatches, ConfigurationUnusable> {
  const path = resolve(folder, "batches.db")
  const refuse = (reason: string): ConfigurationUnusable => new ConfigurationUnusable({ path: "--import-from", reason })
  if (!existsSync(path)) {
    return yield* refuse(`${path} does not exist. Give the old data folder, or remove the option after the import`)
  }
  if (existsSync(data) && realpathSync(data) === realpathSync(folder)) {
    return yield* refuse(
      "it is the validator's own data folder, all of which the validator trusts. Move it away, and give the new place"
    )
  }
  const between = (first: number, last: number): Effect.Effect<ReadonlyArray<Batch>, ConfigurationUnusable> =>
    Effect.try({
      try: () => read(path, first, last),
      catch: (error) => refuse(`${path} cannot be read: ${describeError(error)}. Copy another validator's folder`)
    })
  yield* between(0, 0)
  return {
    path,
    between: (first, last) =>
      Effect.catch(between(first, last), ({ message }) => Effect.as(Effect.logWarning(message), []))
  }
})
