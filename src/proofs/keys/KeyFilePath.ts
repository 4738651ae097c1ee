/**
 * Finds a file in a proving-key folder. The rollup's team wrote that folder, with its names and its links.
 */
import { Effect, Schema } from "effect"
import { dirname, isAbsolute, join, resolve } from "node:path"
import { followLinks, isWithin, resolveInside } from "../../platform/files/ResolveInside.ts"
import { homeFolder } from "../../platform/process/Folders.ts"

/** A proving-key folder, or a file that it names, leads to other files of this machine. */
export class KeyPathRefused extends Schema.TaggedError<KeyPathRefused>()("KeyPathRefused", {
  folder: Schema.String,
  reason: Schema.String
}) {
  get cure() {
    return "A proving-key folder must be a folder of its own, with all of its files inside. " +
      "If you did not make it, tell the rollup's team, and do not copy that file into it."
  }

  override get message() {
    return `cannot use the proving-key folder ${this.folder}: ${this.reason}. ${this.cure}`
  }
}

/**
 * Returns the path of a file in a proving-key folder. Fails if it leads outside, or if the folder itself contains the
 * home folder or is a link to a folder above it. The folder's program could then read all that lies there.
 */
export const findKeyFile = Effect.fnUntraced(function*(
  folder: string,
  name: string
): Effect.fn.Return<string, KeyPathRefused> {
  const target = followLinks(resolve(folder))
  const refuse = (reason: string): KeyPathRefused => new KeyPathRefused({ folder, reason })
  if (isWithin(followLinks(dirname(resolve(folder))), target))
    return yield* refuse(`it leads to ${target}, above itself`)
  if (isWithin(followLinks(homeFolder()), target)) return yield* refuse("it contains your home folder")
  yield* Effect.mapError(Effect.fromResult(resolveInside(folder, name)), ({ message }) => refuse(message))
  return isAbsolute(name) ? name : join(folder, name)
})
