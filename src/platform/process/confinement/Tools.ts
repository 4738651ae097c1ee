/**
 * Lists the files that the tools on the operator's PATH need in order to run.
 *
 * Landlock judges a link's target and a script's interpreter, wherever they lie. If it refuses one, the search of PATH
 * goes on without a word, and runs a later program of the same name.
 *
 * Example: `~/.cargo/bin/r0vm` is a link to `~/.risc0/3.0/r0vm`, so the program may also read `~/.risc0/3.0`.
 */
import { closeSync, type Dirent, globSync, openSync, readdirSync, readSync, statSync } from "node:fs"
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

const mayBeSecret = ({ name }: Dirent): boolean => isNamedLikeSecret(name) || /\.(key|pem)$|^\.(ssh|git)$/.test(name)

/**
 * Lists these folders of tools, and the folders to which their links and scripts lead, each with its installation. Of a
 * folder that may have a secret, it lists only the tools. The caller must still leave out private paths.
 */
export const listTools = (searched: Paths, executables: Paths, { isOpen, isPrivate }: ToolPlaces): Paths => {
  const found = new Set<string>()
  const visited = new Set<string>()

  const visitFolder = (folder: string, isSearched: boolean): void => {
    const entries = attempt(() => readdirSync(folder, { withFileTypes: true })) ?? []
    if (!isPrivate(folder) && !entries.some(mayBeSecret)) found.add(folder)
    for (const part of listInstallation(folder)) found.add(part)
    if (!isSearched) return
    for (const entry of entries) {
      if (entry.isSymbolicLink() || !packaged.test(folder) && !mayBeSecret(entry)) visitTool(join(folder, entry.name))
    }
  }

  const visitTool = (path: string): void => {
    const target = followLinks(path)
    if (visited.has(target) || packaged.test(dirname(target)) || !isExecutable(target)) return
    visited.add(target)
    const folder = dirname(target)
    if (!isOpen(folder) && !found.has(folder)) {
      visit(folder, basename(folder) === "bin")
      if (!found.has(folder)) found.add(target)
    }
    const interpreter = readInterpreter(target)
    if (interpreter === undefined) return
    // The interpreter of a virtual environment is a link, and finds its libraries beside that link.
    for (const part of listInstallation(dirname(interpreter))) found.add(part)
    visitTool(interpreter)
  }

  const visit = (folder: string, isSearched: boolean): void => {
    if (visited.has(folder)) return
    visited.add(folder)
    visitFolder(folder, isSearched)
  }

  for (const folder of searched) {
    // A folder that is a link finds its libraries beside that link, too.
    for (const part of listInstallation(folder)) found.add(part)
  }
  const folders = searched.map(followLinks)
  for (const folder of folders) visited.add(folder)
  for (const folder of new Set(folders)) visitFolder(folder, true)
  executables.forEach(visitTool)
  return [...found]
}
