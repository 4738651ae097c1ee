/**
 * Writes a new configuration and its key, and never overwrites one.
 */
import { Effect, FileSystem } from "effect"
import { dirname, resolve } from "node:path"
import { pathToFileURL } from "node:url"
import { ConfigurationUnusable, writeJson } from "../../platform/config/ConfigurationFile.ts"
import { writePrivateFile } from "../../platform/config/PrivateFile.ts"
import { flushFolder } from "../../platform/files/DurableFile.ts"
import { packageRoot } from "../../platform/process/Folders.ts"
import type { PreparedKey } from "./accountKey.ts"
import { InitStopped, type Step } from "./questions.ts"

/** Fails if the configuration file exists, or has the same path as the key file. */
export const expectNew = Effect.fnUntraced(
  function*({ config, keyFile }: Record<"config" | "keyFile", string>): Step<void> {
    if (yield* (yield* FileSystem.FileSystem).exists(config)) {
      const reason = "it exists already: edit it, or write another file with --config"
      return yield* new ConfigurationUnusable({ path: config, reason })
    }
    if (resolve(config) === resolve(keyFile)) {
      return yield* new InitStopped({ reason: "--config and --l1-key-file name the same file: give each its own" })
    }
  }
)

/**
 * Writes the configuration and the key, or neither. The key is written after all that is likely to fail, so that no
 * command ever has to delete a key. The configuration is renamed into place last, so that a crash leaves none without
 * its key.
 */
export const writeFiles = Effect.fnUntraced(function*(
  config: string,
  kind: "prover" | "rollup",
  json: object,
  key: PreparedKey | undefined
): Step<void> {
  const fs = yield* FileSystem.FileSystem
  // Lets editors complete and check the file. A URL stays right when the file is moved.
  const $schema = pathToFileURL(resolve(packageRoot, "schemas", `${kind}.schema.json`)).href
  // Only its owner may read the file, because the provider's address may contain a key.
  const draft = `${config}.new`
  yield* writeJson(draft, { $schema, ...json }, 0o600)
  const saveKey = key?.content === undefined ? Effect.void : writePrivateFile(key.keyFile, key.content)
  yield* Effect.onError(saveKey, () => Effect.ignore(fs.remove(draft)))
  yield* fs.rename(draft, config)
  yield* Effect.promise(() => flushFolder(dirname(config)))
}, Effect.uninterruptible)
