/**
 * Gives the files that root creates in another user's folder to that user.
 *
 * Operators run commands as root in a service's folder, by hand or from a timer. A file of root would then lock the
 * service out. The process stays root, because that user may not be able to read lignum's code or the operator's keys.
 */
import { Effect, FileSystem, type PlatformError } from "effect"
import { existsSync, lchownSync, lstatSync, mkdirSync, realpathSync, statSync } from "node:fs"
import { basename, dirname, join, relative, resolve, sep } from "node:path"

/** The mode bit of a folder that all users share, such as /tmp. */
const sticky = 0o1000

/**
 * Gives a file or folder that root has created to the owner of `model`. Does nothing for another user, and ignores a
 * failure: a container or a network file system may forbid the change.
 *
 * @param model a file whose owner gets it, if both are in the same folder. Otherwise, or if that file is missing or
 * root's, the owner of the real folder gets it, because a link may lead to a folder that the other user must not enter
 */
export const passToOwner = (path: string, model?: string): void => {
  if (process.geteuid!() !== 0) return
  try {
    const folder = realpathSync.native(dirname(resolve(path)))
    const real = join(folder, basename(path))
    const isBeside = model !== undefined && realpathSync.native(dirname(resolve(model))) === folder
    const ofModel = isBeside ? lstatSync(model, { throwIfNoEntry: false }) : undefined
    const { gid, mode, uid } = ofModel !== undefined && ofModel.uid !== 0 ? ofModel : statSync(folder)
    const created = lstatSync(real)
    // The folder's owner may have put a hard link to a file of the system in its place.
    const isLinked = !created.isDirectory() && created.nlink > 1
    if (uid !== 0 && (mode & sticky) === 0 && created.uid === 0 && !isLinked) lchownSync(real, uid, gid)
  } catch {
    // The file stays root's.
  }
}

/** Creates a folder and its missing parents, and passes each new one to the owner of the folder above it. */
export const makeFolderSync = (path: string, mode?: number): void => {
  const first = mkdirSync(resolve(path), { recursive: true, mode: mode ?? 0o777 })
  if (first !== undefined) passFolders(dirname(first), path)
}

/** Passes on each folder below `top`, down to `path`. */
const passFolders = (top: string, path: string): void => {
  let folder = top
  for (const name of relative(top, path).split(sep).filter(Boolean)) passToOwner(folder = join(folder, name))
}

/** Like `makeFolderSync`, with the errors of Effect's file system. */
export const makeFolder = Effect.fnUntraced(function*(
  path: string,
  mode?: number
): Effect.fn.Return<void, PlatformError.PlatformError, FileSystem.FileSystem> {
  let top = resolve(path)
  while (!existsSync(top)) top = dirname(top)
  yield* (yield* FileSystem.FileSystem).makeDirectory(path, { recursive: true, mode })
  passFolders(top, path)
})
