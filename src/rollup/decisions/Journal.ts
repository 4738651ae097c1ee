/**
 * `successors.json` records where the contracts of each upgrade were created. So `propose` creates none of them twice,
 * and checks find their creations.
 */
import { Effect, FileSystem, type PlatformError, Schema } from "effect"
import { dirname, resolve } from "node:path"
import { Bytes32, toHex32 } from "../../domain/Hash.ts"
import {
  type ConfigurationUnusable,
  readConfigurationFile,
  writeJson
} from "../../platform/config/ConfigurationFile.ts"
import { Created } from "./Proposal.ts"

const Journal = Schema.Array(Schema.Struct({ ...Created.fields, creation: Bytes32 }))

type Step<A> = Effect.fn.Return<A, ConfigurationUnusable | PlatformError.PlatformError, FileSystem.FileSystem>

/** Returns the path of the `successors.json` in a file's folder. */
export const journalBeside = (file: string): string => resolve(dirname(file), "successors.json")

/** Reads the contract creations in a `successors.json`, or returns none if the file does not exist. */
export const readJournal = Effect.fnUntraced(function*(path: string): Step<typeof Journal.Type> {
  const fs = yield* FileSystem.FileSystem
  return (yield* fs.exists(path)) ? yield* readConfigurationFile(Journal, path) : []
})

/**
 * Reads the `successors.json` beside a file. For a check, the entries are only hints, so a damaged file only logs a
 * warning.
 */
export const recordedBeside = (file: string): Effect.Effect<ReadonlyArray<Created>, never, FileSystem.FileSystem> =>
  Effect.catch(readJournal(journalBeside(file)), ({ message }) => Effect.as(Effect.logWarning(message), []))

/** Records a successor that another program has created. A proposal does not need that record. */
export const recordCreation = Effect.fnUntraced(function*(file: string, created: Created): Step<void> {
  const entries = yield* readJournal(journalBeside(file))
  if (entries.some(({ contract }) => contract === created.contract)) return
  yield* writeJson(journalBeside(file), [...entries, { ...created, creation: toHex32(0n) }])
}, Effect.catch(({ message }) => Effect.logWarning(`the successor's block is not recorded: ${message}`)))
