/**
 * Tells a team beforehand that a new `join.json` would end the link that it has published.
 */
import { Effect, type FileSystem } from "effect"
import { type JoinFile, readJoinFile } from "../../chains/JoinFile.ts"
import { linkEndingFields } from "../../chains/link/Fields.ts"
import { linkOf } from "./Link.ts"

/**
 * Returns a warning that names the changed fields and the consequences. Returns undefined if the link stays valid, or
 * if `joinPath` has no usable file to compare with.
 */
export const readLinkEndWarning = Effect.fnUntraced(function*(
  joinPath: string,
  next: JoinFile
): Effect.fn.Return<string | undefined, never, FileSystem.FileSystem> {
  const before = yield* Effect.orElseSucceed(readJoinFile(joinPath), () => undefined)
  if (before === undefined) return undefined
  const fields = linkEndingFields(before, next).map((name) => `\`${name}\``)
  if (fields.length === 0) return undefined
  const link = linkOf(before) ?? "that `lignum watch --port` serves"
  return `changing ${fields.join(", ")} in join.json ends the rollup's link ${link} and all earlier ones. ` +
    "Newcomers will need the new link. Provers and validators that have an earlier one keep the old values until " +
    "they are restarted with the new link"
})
