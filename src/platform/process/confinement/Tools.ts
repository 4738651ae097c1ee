/**
 * Lists the files that the tools on the operator's PATH need in order to run.
 *
 * Landlock judges a link's target and a script's interpreter, wherever they lie. If it refuses one, the search of PATH
 * goes on without a word, and runs a later program of the same name.
 *
 * Example: `~/.cargo/bin/r0vm` is a link to `~/.risc0/3.0/r0vm`, so the program may also read `~/.risc0/3.0`.
 */
import { closeSync, type Dirent, existsSync, globSync, openSync, readdirSync, readSync, statSync } from "node:fs"
import { basename, dirname, join } from "node:path"
import { followLinks, isNamedLikeSecret } from "../../files/ResolveInside.ts"

type Paths = ReadonlyArray<string>

export interface ToolPlaces {
  /** Whether the program may read a path anyway. */
  readonly isOpen: (path: string) => boolean
  /** Whether a path is, or contains, a secret or a personal folder. */
  readonly isPrivate: (path: string) => boolean
}

/** The distribution's own folders. Their many scripts have no interpreter elsewhere, and are not read. */
const packaged = /^\/(usr\/s?bin$|s?bin$|nix\/store\/)/

/** Returns the result of a file operation, or undefined if the file is missing or out of this user's reach. */
const attempt = <A>(operation: () => A): A | undefined => {
  try {
    return operation()
  } catch {
    return undefined
  }
}

const isExecutable = (path: string): boolean => {
  const stats = attempt(() => statSync(path))
  return stats !== undefined && stats.isFile() && (stats.mode & 0o111) !== 0
}

/** Reads the absolute path in a script's first line. Returns undefined for any other file. */
const readInterpreter = (path: string): string | undefined =>
  attempt(() => {
    const file = openSync(path, "r")
    const start = Buffer.alloc(256)
    try {
      return /^#!\s*(\/\S+)/.exec(start.toString("utf8", 0, readSync(file, start)))?.[1]
    } finally {
      closeSync(file)
    }
  })

/** Lists what the executables in a folder need: the libraries beside it, or the versions of a tool such as pyenv. */
const listInstallation = (programs: string): Paths => {
  const prefix = dirname(programs)
  // A version is often a link to an installation elsewhere.
  if (basename(programs) === "shims") return [prefix, ...globSync(join(prefix, "versions", "*"))]
  return basename(programs) === "bin" ? ["lib", "lib64", "libexec", "pyvenv.cfg"].map((part) => join(prefix, part)) : []
}

const knownLinks = new Map<string, { readonly version: string; readonly targets: Paths }>()

/**
 * Lists where the links in one of the distribution's folders lead. It keeps the list until that folder or Debian's
 * alternatives change, because hundreds of links would slow down each start.
 */
const listPackagedLinks = (folder: string, entries: ReadonlyArray<Dirent>): Paths => {
  const version = [folder, "/etc/alternatives"].map((each) => attempt(() => statSync(each).mtimeMs)).join()
  if (knownLinks.get(folder)?.version !== version) {
    const all = entries.filter((entry) => entry.isSymbolicLink()).map(({ name }) => followLinks(join(folder, name)))
    knownLinks.set(folder, { version, targets: all.filter((target) => !packaged.test(dirname(target))) })
  }
  return knownLinks.get(folder)!.targets
}

const mayBeSecret = ({ name }: Dirent): boolean => isNamedLikeSecret(name) || /\.(key|pem)$|^\.(ssh|git)$/.test(name)

/** Whether an entry is a link, or a file that runs or that every user may read. */
const isPublicFile = (entry: Dirent): boolean =>
  entry.isSymbolicLink() ||
  entry.isFile() && ((attempt(() => statSync(join(entry.parentPath, entry.name)))?.mode ?? 0) & 0o115) !== 0

/**
 * Lists what a program may read of a folder with tools. A script's folder may be the operator's own, with a key far
 * below it. So unless the folder is plainly one of tools, only its executables and libraries count.
 */
const listReadable = (
  folder: string,
  entries: ReadonlyArray<Dirent>,
  isPrivate: boolean,
  isOfTools: boolean
): Paths => {
  if (!isPrivate && !entries.some(mayBeSecret) && (isOfTools || entries.every(isPublicFile))) return [folder]
  return entries.filter((entry) => !entry.isSymbolicLink() && !mayBeSecret(entry))
    .map(({ name }) => join(folder, name))
    .filter((path) => /\.so(\.\d+)*$/.test(path) || !isPrivate && /\/lib(64|exec)?$/.test(path) || isExecutable(path))
}

/**
 * Lists what the tools in these folders need, and these executables. That includes the places to which their links and
 * scripts lead. The caller must still leave out private paths.
 */
export const listTools = (searched: Paths, executables: Paths, { isOpen, isPrivate }: ToolPlaces): Paths => {
  // A folder that is a link finds its libraries beside that link, too.
  const found = searched.flatMap(listInstallation)
  const visited = new Set(searched.map(followLinks))
  const interpreters = new Set<string>()

  const visitFolder = (folder: string, isSearched: boolean): void => {
    const entries = attempt(() => readdirSync(folder, { withFileTypes: true })) ?? []
    const isOfTools = isSearched || basename(folder) === "bin"
    if (!isOpen(folder)) found.push(...listReadable(folder, entries, isPrivate(folder), isOfTools))
    found.push(...listInstallation(folder))
    // A virtual environment's scripts may start its interpreter, which is a link, by a path of their own making.
    if (!isSearched && !existsSync(join(folder, "..", "pyvenv.cfg"))) return
    const tools = packaged.test(folder)
      ? listPackagedLinks(folder, entries)
      : entries.map((entry) =>
        entry.isSymbolicLink() ? followLinks(join(folder, entry.name)) : join(folder, entry.name)
      )
    tools.forEach(visitTool)
  }

  const visitTool = (target: string): void => {
    const folder = dirname(target)
    if (visited.has(target) || packaged.test(folder) || !isExecutable(target)) return
    const isNewFolder = !isOpen(folder) && !visited.has(folder)
    visited.add(target).add(folder)
    if (isNewFolder) visitFolder(folder, false)
    const interpreter = readInterpreter(target)
    if (interpreter === undefined || interpreters.has(interpreter)) return
    interpreters.add(interpreter)
    // The interpreter of a virtual environment is a link, and finds its libraries beside that link.
    found.push(...listInstallation(dirname(interpreter)))
    visitTool(followLinks(interpreter))
  }

  for (const folder of Array.from(visited)) visitFolder(folder, true)
  executables.map(followLinks).forEach(visitTool)
  return found
}
