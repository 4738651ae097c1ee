/**
 * `schedule.json` in a proving-key folder. It says that the folder's program accepts a surcharge (FM-1), and proposes
 * the rates.
 *
 * A program without that file demands that prover gas equals execution gas, so it could prove no batch with a
 * surcharge. The file therefore contains the hash of its keys, and a copy in another folder is refused.
 */
import { Effect, FileSystem, Schema } from "effect"
import { join } from "node:path"
import { Bytes32 } from "../../domain/Hash.ts"
import { GasSchedule } from "../../domain/source/Surcharge.ts"
import { Costliest } from "../../domain/source/WorstCase.ts"
import { ConfigurationUnusable, readConfigurationFile } from "../../platform/config/ConfigurationFile.ts"
import { findKeyFile } from "../keys/KeyFilePath.ts"
import { readCommandManifest } from "./CommandManifest.ts"

export const ScheduleFile = Schema.Struct({
  verifyingKeys: Bytes32,
  surcharges: GasSchedule,
  costliest: Schema.optionalKey(Costliest)
})
export type ScheduleFile = typeof ScheduleFile.Type

/** Reads a folder's `schedule.json`, or returns undefined if it has none. Fails if the file is for other keys. */
export const readScheduleFile = Effect.fnUntraced(function*(
  folder: string
): Effect.fn.Return<ScheduleFile | undefined, ConfigurationUnusable, FileSystem.FileSystem> {
  const path = join(folder, "schedule.json")
  const unusable = (reason: string): ConfigurationUnusable => new ConfigurationUnusable({ path, reason })
  if (!(yield* Effect.orElseSucceed((yield* FileSystem.FileSystem).exists(path), () => false))) return undefined
  yield* Effect.mapError(findKeyFile(folder, "schedule.json"), ({ message }) => unusable(message))
  const file = yield* readConfigurationFile(ScheduleFile, path)
  const { verifyingKeys } = yield* Effect.mapError(readCommandManifest(folder), ({ message }) => unusable(message))
  if (file.verifyingKeys === verifyingKeys) return file
  return yield* unusable(
    "it is for other keys than manifest.json, whose program may refuse every surcharge. " +
      "Delete it, or make a new proving-key folder with a schedule"
  )
})

/**
 * Returns a message about the first folder that has no `schedule.json`, and so could prove no batch with a surcharge.
 * Returns undefined if all have one.
 */
export const findUnscheduled = Effect.fnUntraced(function*(
  folders: ReadonlyArray<string>
): Effect.fn.Return<string | undefined, ConfigurationUnusable, FileSystem.FileSystem> {
  const files = yield* Effect.forEach(folders, readScheduleFile)
  const folder = folders[files.indexOf(undefined)]
  return folder &&
    `the proving-key folder ${folder} has no schedule.json, so its program could prove no batch with a surcharge`
})
