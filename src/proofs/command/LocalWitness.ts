/**
 * A witness as a command gets it: with the path of its file, in place of the file's size and hash.
 */
import { Effect, Schema, type Scope } from "effect"
import { Header } from "../../domain/Block.ts"
import type { BlockWitness } from "../../domain/BlockWitness.ts"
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

/** Fetches the witness's file, if it has one. The file is deleted with the scope. */
export const localWitness = (witness: BlockWitness): Effect.Effect<LocalWitness, ProvingFailed, Scope.Scope> => {
  const { data, header, parent } = witness
  return Effect.map(witnessFile(witness), (file) => ({ parent, header, data, ...file === undefined ? {} : { file } }))
}
