/**
 * The flag that selects a rollup's configuration.
 */
import { Effect, Option } from "effect"
import { Flag } from "effect/cli"
import { existsSync } from "node:fs"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import * as Shared from "./sharedFlags.ts"

const defaultRollupFile = "rollup.json"

export const rollupFile: Flag.Flag<string> = Shared.config.pipe(
  Flag.withDescription(`The rollup's configuration (default ${defaultRollupFile})`),
  Flag.withDefault(defaultRollupFile)
)

/**
 * Returns `--config`, or else `rollup.json`. Without `--config`, fails if `rollup.json` does not exist.
 * @param alternative what the user can give instead
 */
export const findRollupFile = (
  config: Option.Option<string>,
  alternative: string
): Effect.Effect<string, ConfigurationUnusable> =>
  Effect.suspend(() => {
    if (Option.isSome(config)) return Effect.succeed(config.value)
    if (existsSync(defaultRollupFile)) return Effect.succeed(defaultRollupFile)
    const reason = `the file does not exist. Name the rollup with --config FILE, or with ${alternative}`
    return Effect.fail(new ConfigurationUnusable({ path: defaultRollupFile, reason }))
  })
