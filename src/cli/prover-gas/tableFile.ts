/**
 * Reads and writes prover gas tables.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { Effect, FileSystem, Schema } from "effect"
import { dirname } from "node:path"
import {
  decodeProverGasTable,
  encodeProverGasTable,
  type ProverGasTable,
  ProverGasTableUnusable
} from "../../devnet/payments/ProverGasTable.ts"
import { readSmallFile } from "../../platform/config/SmallFile.ts"
import { writeDurably } from "../../platform/files/DurableFile.ts"

/** The table cannot be written to this file. Nothing was changed. */
export class TableNotWritable extends Schema.TaggedError<TableNotWritable>()("TableNotWritable", {
  file: Schema.String,
  reason: Schema.String
}) {
  override get message() {
    return `cannot write the prover gas table to ${this.file} (${this.reason}): name a new file in a writable folder`
  }
}

/** Reads and validates a table. */
export const readProverGasTable = Effect.fnUntraced(function*(file: string) {
  const bytes = yield* Effect.mapError(
    readSmallFile(file),
    (reason) => new ProverGasTableUnusable({ source: file, reason })
  )
  return yield* Effect.fromResult(decodeProverGasTable(legacyHookDecode(bytes), file))
})

/** Fails unless a table can be written to this file. It is checked before minutes are spent on measuring. */
export const requireWritable = Effect.fnUntraced(function*(file: string) {
  const files = yield* FileSystem.FileSystem
  const refuse = (reason: string) => () => new TableNotWritable({ file, reason })
  yield* Effect.mapError(
    files.access(dirname(file), { writable: true }),
    refuse("its folder does not exist or is not writable")
  )
  const known = yield* Effect.orElseSucceed(files.exists(file), () => true)
  // Only an older table may be overwritten.
  if (known) yield* Effect.mapError(readProverGasTable(file), refuse("the file exists and is no prover gas table"))
})

/** Writes a table atomically. */
export const writeProverGasTable = (file: string, table: ProverGasTable) =>
  Effect.mapError(
    writeDurably(file, encodeProverGasTable(table)),
    (error) => new TableNotWritable({ file, reason: error.message })
  )
