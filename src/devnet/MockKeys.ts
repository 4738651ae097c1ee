/**
 * The proving-key folder of MOCK proofs. They merge, and they fit any chain, because they execute nothing.
 */
import { Duration, Effect, FileSystem, type PlatformError } from "effect"
import { join } from "node:path"
import { isDeepStrictEqual } from "node:util"
import { readJson, writeJson } from "../platform/config/ConfigurationFile.ts"
import { packageRoot } from "../platform/process/Folders.ts"

const original = join(packageRoot, "examples/cometbft/keys")

/** The fields in which the mock's manifest differs from the original. */
const ownFields = { system: "stand-in", witnesses: false }

/**
 * Writes the folder, and returns it. It copies only the contents, because an installation may be read-only.
 *
 * @param proofTime how long each proof takes, so that people can watch it. Default: no time.
 */
export const writeMockKeys = Effect.fnUntraced(function*(
  folder: string,
  proofTime?: Duration.Duration
): Effect.fn.Return<string, PlatformError.PlatformError, FileSystem.FileSystem> {
  const fs = yield* FileSystem.FileSystem
  yield* fs.makeDirectory(folder, { recursive: true })
  for (const name of yield* fs.readDirectory(original)) {
    yield* fs.writeFileString(join(folder, name), yield* fs.readFileString(join(original, name)))
  }
  const manifest = join(folder, "manifest.json")
  yield* writeJson(manifest, {
    ...JSON.parse(yield* fs.readFileString(manifest)),
    ...ownFields,
    ...proofTime && { command: [process.execPath, "prover.mjs", `${Duration.toSeconds(proofTime)}`] }
  })
  return folder
})

/** Whether a folder has the manifest and the program that `writeMockKeys` writes by default. */
export const isUnchangedMock = Effect.fnUntraced(function*(
  folder: string
): Effect.fn.Return<boolean, Error, FileSystem.FileSystem> {
  const fs = yield* FileSystem.FileSystem
  const manifest = { ...(yield* readJson(join(original, "manifest.json"))) as object, ...ownFields }
  if (!isDeepStrictEqual(yield* readJson(join(folder, "manifest.json")), manifest)) return false
  const [own, shipped] = yield* Effect.forEach(
    [folder, original],
    (each) => fs.readFileString(join(each, "prover.mjs"))
  )
  return own === shipped
}, Effect.orElseSucceed(() => false))
