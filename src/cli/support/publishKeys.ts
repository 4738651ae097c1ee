/**
 * Publishes a team's proving-key folders under a digest, which the rollup's link then names.
 */
import { Effect, FileSystem, Schema } from "effect"
import { existsSync } from "node:fs"
import { dirname, resolve } from "node:path"
import { readJoinFile } from "../../chains/JoinFile.ts"
import { type IndexedFolder, KeyIndexText } from "../../chains/link/KeyIndex.ts"
import { isUnchangedMock } from "../../devnet/MockKeys.ts"
import { expandPath } from "../../platform/config/TypedPath.ts"
import { teamsFile } from "../../proofs/command/Measurement.ts"
import { indexFolder } from "../../rollup/link/FolderIndex.ts"
import { readCurrentDigest, storePublication } from "../../rollup/link/PublishedKeys.ts"
import { explainFailure } from "../launch/keepTrying.ts"

type Step<A> = Effect.fn.Return<A, Error, FileSystem.FileSystem>

/** The most files of a folder that the log names. */
const maxListed = 20

interface Published {
  readonly folder: string
  readonly entry: IndexedFolder
  readonly kept: ReadonlyArray<readonly [sha256: string, base64: string]>
}

/** Indexes a folder, and warns of each file that stays behind. Returns nothing for the mock, which every prover has. */
const describeFolder = Effect.fnUntraced(function*(base: string, folder: string): Step<ReadonlyArray<Published>> {
  const path = resolve(base, folder)
  if (yield* isUnchangedMock(path)) return []
  const { entry, leftOut } = yield* indexFolder(path)
  // No program needs its log.
  const listed = [...leftOut].flatMap(([name, objection]) => name.endsWith(".log") ? [] : `${name}, which ${objection}`)
  if (listed.length > 0) {
    yield* Effect.logWarning(
      `the link brings ${folder} without ${
        listed.join("; ")
      }. If the program needs such a file, and it is no secret, ` +
        "change its name, mode or form"
    )
  }
  const fs = yield* FileSystem.FileSystem
  // `check prover` may write the measurement again after the link is published.
  const kept = yield* Effect.forEach(
    entry.files.filter(({ name }) => name === teamsFile),
    ({ name, sha256 }) =>
      Effect.map(fs.readFile(resolve(path, name)), (bytes) => [sha256, Buffer.from(bytes).toString("base64")] as const)
  )
  return [{ folder, entry, kept }]
})

/**
 * Publishes the folders of a team's `join.json`, and those of a proposed successor. A failure is only a warning,
 * because the rollup runs without it, and the team can still hand out its folder.
 */
export const publishKeys = Effect.fnUntraced(
  function*(joinPath: string): Step<void> {
    const base = dirname(resolve(joinPath))
    const files = yield* Effect.forEach([joinPath, resolve(base, "join.next.json")].filter(existsSync), readJoinFile)
    const folders = new Set(files.flatMap(({ proving }) => proving.keys).map((name) => expandPath(name, base)))
    const published =
      (yield* Effect.forEach(folders, (folder) =>
        Effect.catch(describeFolder(base, folder), (error) => {
          const warning = `the link cannot bring the proving-key folder ${folder}: ${explainFailure(error)}. ` +
            "Correct that and run this command again, or hand the folder to each prover"
          return Effect.as(Effect.logWarning(warning), [])
        }))).flat()
    if (published.length === 0) return yield* storePublication(joinPath, undefined)
    const before = readCurrentDigest(joinPath)
    yield* storePublication(joinPath, {
      index: yield* Schema.encodeEffect(KeyIndexText)({ folders: published.map(({ entry }) => entry) }),
      folders: published.map(({ folder }) => folder),
      kept: Object.fromEntries(published.flatMap(({ kept }) => kept))
    })
    if (readCurrentDigest(joinPath) === before) return
    for (const { entry: { files }, folder } of published) {
      const names = files.slice(0, maxListed).map(({ name }) => name).join(", ")
      const others = files.length > maxListed ? `, and ${files.length - maxListed} more` : ""
      yield* Effect.logInfo(
        `anyone can now fetch ${folder}: ${names}${others}`
      )
    }
  },
  Effect.catch((error) =>
    Effect.logWarning(`cannot publish the proving keys, so the link's digest stays as it is: ${explainFailure(error)}`)
  )
)
