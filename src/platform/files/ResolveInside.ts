/**
 * Resolves a path that someone else has named: in a manifest, a verifier's source, `join.json` or a program's answer.
 * lignum publishes much of what it reads, so such a path must not lead to the operator's own files.
 *
 * Example: in the folder `keys`, the name `../l1.key` is refused, and so is `verifier.hex` if it is a link to that key.
 */
import { Result, Schema } from "effect"
import { realpathSync } from "node:fs"
import { basename, dirname, join, resolve, sep } from "node:path"

/** A path leads to a file that its author must not name. */
export class PathRefused extends Schema.TaggedError<PathRefused>()("PathRefused", {
  path: Schema.String,
  reason: Schema.String
}) {
  override get message() {
    return `${this.path} ${this.reason}`
  }
}

/** Whether a path is a folder, or lies below it. It compares the texts, and resolves no links. */
export const isWithin = (path: string, folder: string): boolean => path === folder || path.startsWith(join(folder, sep))

/** Resolves the links in a path, as far as the path exists. */
export const followLinks = (path: string): string => {
  try {
    return realpathSync.native(path)
  } catch {
    return dirname(path) === path ? resolve(path) : join(followLinks(dirname(path)), basename(path))
  }
}

const secretNames =
  /^(prover\.json|rollup\.json|\.env|api\.token|(l1|validator|account|prover|peer)\.key|.*password.*)$/

/** Whether a file has the name of one that lignum's commands write, or that the manual suggests, for a secret. */
export const isNamedLikeSecret = (path: string): boolean => secretNames.test(basename(path))

/**
 * Returns the absolute path for a name in a folder. Fails if the name or a link leads out of that folder, or to a file
 * that is named like a secret. The file need not exist.
 */
export const resolveInside = (folder: string, name: string): Result.Result<string, PathRefused> => {
  const path = resolve(folder, name)
  const target = followLinks(path)
  const refuse = (fault: string): Result.Result<never, PathRefused> =>
    Result.fail(new PathRefused({ path, reason: target === path ? `is ${fault}` : `leads to ${target}, ${fault}` }))
  if (!isWithin(target, followLinks(resolve(folder)))) return refuse(`outside the folder ${resolve(folder)}`)
  return isNamedLikeSecret(target) ? refuse("named like a file with a secret") : Result.succeed(path)
}
