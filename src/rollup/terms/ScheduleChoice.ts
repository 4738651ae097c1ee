/**
 * Finds the schedule that a deployed rollup can adopt (FM-1).
 *
 * A surcharge that the program on L1 refuses would stop settlement until a revert. So the schedule comes only from a
 * proving-key folder that L1 verifies with, and each other proving-key folder of the rollup must accept one, too.
 */
import { Effect, type FileSystem } from "effect"
import { dirname, resolve } from "node:path"
import type { JoinFile } from "../../chains/JoinFile.ts"
import type { GasSchedule } from "../../domain/source/Surcharge.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { findUnscheduled, readScheduleFile } from "../../proofs/command/ScheduleFile.ts"
import { readRollupFile } from "../config/readRollupFile.ts"
import { faultOfEvmSchedule } from "../sources/CallCounter.ts"
import { cappedRates } from "../sources/RateCap.ts"

const upgrade = "as docs/rollup/costly-blocks.md describes"

/** Reads the gas schedule of the first proving-key folder. Fails unless all of the rollup's keys accept a schedule. */
const scheduleOfKeys = Effect.fnUntraced(function*(
  config: string,
  join: JoinFile
): Effect.fn.Return<GasSchedule, ConfigurationUnusable, FileSystem.FileSystem> {
  const unusable = (reason: string): ConfigurationUnusable => new ConfigurationUnusable({ path: "--schedule", reason })
  const folders = (yield* readRollupFile(config)).proofSystems.map(({ keys }) => resolve(dirname(config), keys))
  const problem = yield* findUnscheduled(folders)
  if (problem !== undefined)
    return yield* unusable(
      `${problem}. Leave out --schedule, or first upgrade to a proving-key folder with a schedule, ${upgrade}`
    )
  const files = yield* Effect.forEach(folders, readScheduleFile)
  const { surcharges } = files[0]!
  const fault = join.source?.kind === "evm" ? faultOfEvmSchedule(surcharges) : undefined
  if (fault !== undefined) return yield* unusable(`correct ${folders[0]}/schedule.json, because ${fault}`)
  const accepts = (keys: string): boolean => files.some((file) => file?.verifyingKeys === keys)
  if (Object.values(join.proofSystems).every(({ verifyingKeys }) => accepts(verifyingKeys))) return surcharges
  return yield* unusable(`join.json lists other keys than ${config}. First complete the upgrade to those, ${upgrade}`)
})

/**
 * Returns the gas schedule for `--schedule`: none, or the capped rates of the rollup's proving-key folder.
 *
 * @param config the path of `rollup.json`
 */
export const chooseSchedule = Effect.fnUntraced(function*(
  choice: "capped" | "none",
  config: string,
  join: JoinFile
): Effect.fn.Return<GasSchedule | "none", ConfigurationUnusable, FileSystem.FileSystem> {
  return choice === "none" ? choice : cappedRates(yield* scheduleOfKeys(config, join))
})
