/**
 * `terms.json`: the changes of a rollup's terms. It is no part of `join.json`, because provers take each price from its
 * header.
 */
import { Effect, FileSystem, Schema } from "effect"
import { dirname, resolve } from "node:path"
import { JoinFile } from "../../chains/JoinFile.ts"
import { TermChanges } from "../../domain/source/Terms.ts"
import { ConfigurationUnusable, readConfigurationFile, writeJson } from "../../platform/config/ConfigurationFile.ts"

type Identity = Pick<JoinFile, "genesis" | "registry">

const TermsFile = Schema.Struct({
  registry: JoinFile.fields.registry,
  genesis: JoinFile.fields.genesis,
  changes: TermChanges
})

/** Returns the path of the `terms.json` in the same folder as a file. */
export const termsBeside = (path: string): string => resolve(dirname(path), "terms.json")

/** Reads the changes in `terms.json`. Fails if the file belongs to another rollup. */
export const readTermsFile = Effect.fnUntraced(function*(
  path: string,
  rollup: Identity
): Effect.fn.Return<TermChanges, ConfigurationUnusable, FileSystem.FileSystem> {
  const { changes, genesis, registry } = yield* readConfigurationFile(TermsFile, path, "lignum terms change")
  if (genesis === rollup.genesis && registry.toLowerCase() === rollup.registry.toLowerCase()) return changes
  return yield* new ConfigurationUnusable({ path, reason: "it is of another rollup than join.json" })
})

/** Reads the changes in `terms.json`, or none if the file is missing, as it is until a rollup's first change. */
export const readTermsIfAny = Effect.fnUntraced(function*(
  path: string,
  rollup: Identity
): Effect.fn.Return<TermChanges, ConfigurationUnusable, FileSystem.FileSystem> {
  const exists = yield* Effect.orElseSucceed((yield* FileSystem.FileSystem).exists(path), () => true)
  return exists ? yield* readTermsFile(path, rollup) : []
})

/** Reads the changes anew each time. */
export type TermsReader = Effect.Effect<TermChanges, { readonly message: string }>

/** Returns an effect that reads `terms.json` anew on each run, and gives no changes if the file is missing. */
export const termsReader = (path: string, rollup: Identity): Effect.Effect<TermsReader, never, FileSystem.FileSystem> =>
  Effect.map(FileSystem.FileSystem, (fs) => {
    return Effect.provideService(readTermsIfAny(path, rollup), FileSystem.FileSystem, fs)
  })

export const writeTermsFile = (
  path: string,
  { genesis, registry }: Identity,
  changes: TermChanges
): ReturnType<typeof writeJson> => writeJson(path, Schema.encodeSync(TermsFile)({ registry, genesis, changes }))
