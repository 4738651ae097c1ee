/**
 * A witness as a command gets it: with the path of its file, in place of the file's size and hash.
 */
import { Effect, Schema, type Scope } from "effect"
import { constants, copyFile, link } from "node:fs/promises"
import { join } from "node:path"
import { Header } from "../../domain/Block.ts"
import type { BlockWitness } from "../../domain/BlockWitness.ts"
import { type WriteFailed, writing } from "../../platform/files/HashedFile.ts"
import type { ProvingFailed } from "../ProofSystem.ts"
import { witnessFile } from "../WitnessFile.ts"

export const LocalWitness = Schema.Struct({
  parent: Header,
  header: Header,
  data: Schema.Json,
  file: Schema.optionalKey(Schema.String),
  /** The file with the parts that the command has missed (`MissingParts.ts`). */
  parts: Schema.optionalKey(Schema.String)
})
export type LocalWitness = typeof LocalWitness.Type

/** Makes a hard link to a file, or a copy on another file system. */
const linkOrCopy = (from: string, to: string): Effect.Effect<void, WriteFailed> =>
  writing(to, () => link(from, to).catch(() => copyFile(from, to, constants.COPYFILE_FICLONE)))

/**
 * Fetches the witness's file, if it has one, and puts it into a folder that the command can read. The file is deleted
 * with the scope.
 */
export const localWitness = Effect.fnUntraced(function*(
  witness: BlockWitness,
  makeFolder: Effect.Effect<string, WriteFailed, Scope.Scope>
): Effect.fn.Return<LocalWitness, ProvingFailed | WriteFailed, Scope.Scope> {
  const { data, header, parent } = witness
  const fetched = yield* witnessFile(witness)
  if (fetched === undefined) return { parent, header, data }
  const file = join(yield* makeFolder, "witness")
  yield* linkOrCopy(fetched, file)
  return { parent, header, data, file }
})
