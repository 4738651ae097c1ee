/**
 * Resolves the folders that a `join.json` names. The rollup's team wrote that file, so it can name only folders beside
 * itself, and the development keys and setups that lignum has made.
 */
import { Effect, Result } from "effect"
import { globSync } from "node:fs"
import { dirname, join, resolve } from "node:path"
import { ConfigurationUnusable } from "../platform/config/ConfigurationFile.ts"
import { followLinks, resolveInside } from "../platform/files/ResolveInside.ts"
import { buildFolder, packageRoot } from "../platform/process/Folders.ts"

/** Whether lignum has shipped or built a folder. A devnet's `join.json` names such folders. */
const isBuiltIn = (folder: string): boolean =>
  [join(packageRoot, "circuits"), buildFolder].some((own) => Result.isSuccess(resolveInside(own, folder)))

/** The place of the shipped development keys in every installation. */
const devnetKeys = join("/", "circuits", "keys", "devnet")

/**
 * Returns the absolute path of a folder in a `join.json`. Fails unless it lies below that file's folder, which has the
 * node's keys. Also fails for a setup whose links lead elsewhere, or that has a prover, which would run unconfined.
 */
export const findJoinFolder = Effect.fnUntraced(function*(
  joinPath: string,
  field: "keys" | "setup",
  name: string
): Effect.fn.Return<string, ConfigurationUnusable> {
  const folder = resolve(dirname(joinPath), name)
  if (isBuiltIn(folder)) return folder
  const inside = resolveInside(dirname(joinPath), name)
  // A project often has its own lignum, beside the one that runs the devnet.
  if (Result.isFailure(inside) && field === "keys" && folder.endsWith(devnetKeys)) return join(packageRoot, devnetKeys)
  const refuse = (fault: string): ConfigurationUnusable => {
    const setting = field === "keys" ? "--keys, or as `proving.keys`" : "`proving.setup`"
    const reason = `its folder ${fault}. If you trust that folder, name it with ${setting} in prover.json`
    return new ConfigurationUnusable({ path: joinPath, reason })
  }
  yield* Effect.mapError(Effect.fromResult(inside), ({ message }) => refuse(message))
  if (followLinks(folder) === followLinks(dirname(resolve(joinPath))))
    return yield* refuse(`${folder} is the one that has this file`)
  if (field === "keys") return folder
  for (const file of globSync("*", { cwd: folder })) {
    if (file === "bb") return yield* refuse(`${folder} has a program`)
    yield* Effect.mapError(Effect.fromResult(resolveInside(folder, file)), ({ message }) => refuse(message))
  }
  return folder
})
