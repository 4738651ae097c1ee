/**
 * Lists the paths that a confined program may use.
 *
 * Landlock can only allow a whole tree. So a folder with a secret is replaced by its other entries. Example: with the
 * key /etc/prover/l1.key, the program may read /etc/hosts and /etc/ssl, but not /etc as a whole.
 */
import { readdirSync, realpathSync, statSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join, sep } from "node:path"
import { followLinks, isNamedLikeSecret, isWithin } from "../../files/ResolveInside.ts"
import { homeFolder, packageRoot } from "../Folders.ts"
import { isUsualVariable, pathsIn, type Variables } from "./Environment.ts"
import { listTools } from "./Tools.ts"

/**
 * - `read`: read and execute.
 * - `overwrite`: also change existing files.
 * - `makeFiles`: also make and delete regular files, but no link and no folder.
 * - `makeSockets`: only make sockets, and delete files.
 * - `write`: everything.
 */
export type Access = "read" | "overwrite" | "makeFiles" | "makeSockets" | "write"

type Paths = ReadonlyArray<string>

export type PathRules = Readonly<Record<Access, Paths>>

export interface Needs {
  /** The program's executable file. */
  readonly program: string
  /** Whether the operator's PATH has led to that file. Only then may the program read the files beside it. */
  readonly isInstalled: boolean
  /** The folder that it runs in, and may read. */
  readonly folder: string
  /** The folders of its PATH. */
  readonly searchPath: Paths
  /** Its home and temporary folders. */
  readonly own: Paths
  /** Where it exchanges files with this process. It can plant no link there for this process to follow. */
  readonly exchange: string
  readonly devices: Paths
  readonly variables: Variables
  readonly allowRead: Paths
  readonly allowWrite: Paths
  /** Files and folders that stay closed, even inside an allowed folder. */
  readonly secrets: Paths
}

/** The system paths that every program may read. The last one is often a link to a file in /run. */
const system = ["/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/etc", "/sys", "/nix/store", "/etc/resolv.conf"]

/** The folders in which the shipped units keep passwords and providers' URLs. */
const systemSecrets = ["/etc/lignum", "/etc/credstore", "/etc/credstore.encrypted"]

/** Resolves links, and leaves out the paths that do not exist. */
const realPaths = (paths: Paths): Paths =>
  paths.flatMap((path) => {
    try {
      return [realpathSync.native(path)]
    } catch {
      return []
    }
  })

/** The entries of a folder, without links, which could lead anywhere. */
const entriesIn = (folder: string): Paths => {
  try {
    const entries = readdirSync(folder, { withFileTypes: true })
    return entries.filter((entry) => !entry.isSymbolicLink()).map(({ name }) => join(folder, name))
  } catch {
    return []
  }
}

/** Returns paths that cover a tree, except for the closed paths inside it. */
const leaveOut = (closed: Paths) => (tree: string): Paths => {
  if (!closed.some((path) => path !== tree && isWithin(path, tree))) return [tree]
  return entriesIn(tree).filter((entry) => !closed.includes(entry)).flatMap(leaveOut(closed))
}

/** Lists the folders above an absolute path, from its parent up to the root. */
const ancestorsOf = (path: string): Paths => path === sep ? [] : [dirname(path), ...ancestorsOf(dirname(path))]

/** The packages that Node finds from a folder, and lignum's own, which a project may have as a link. */
const listPackages = (folder: string): Paths => {
  const above = ancestorsOf(folder).flatMap((each) => [join(each, "node_modules"), join(each, "package.json")])
  const own = ["dist", "src", "node_modules", "package.json"].map((part) => join(packageRoot, part))
  // An archive of the team may have put a link beside the folder.
  return [...above.filter((path) => realPaths([path])[0] === path), ...own]
}

/** Lists the files to which the forwarded variables point, such as SP1_CIRCUIT. */
const listNamedPaths = (variables: Variables): Paths =>
  Object.entries(variables).flatMap(([name, value]) => isUsualVariable(name) && name !== "PATH" ? pathsIn(value) : [])

/** Whether the operator has given the program a GPU. For CUDA, a list that begins with -1 hides all of them. */
export const usesGpu = ({ CUDA_VISIBLE_DEVICES: cards, SP1_GPU }: Variables): boolean =>
  Boolean(SP1_GPU) || Boolean(cards) && !cards!.startsWith("-")

/**
 * Whether the program may make Unix sockets: if it uses a GPU, as CUDA and SP1's GPU server need them, or if it may
 * write to a socket or to the temporary folder.
 */
export const needsSockets = ({ allowWrite, variables }: Pick<Needs, "allowWrite" | "variables">): boolean => {
  const temporary = realPaths(["/tmp", tmpdir()])
  return usesGpu(variables) ||
    realPaths(allowWrite).some((path) => temporary.includes(path) || statSync(path).isSocket())
}

/**
 * Computes the Landlock rules for a program: the system, its own folder and what the operator allows, without any
 * secret.
 */
export const listPathRules = (needs: Needs): PathRules => {
  const folder = followLinks(needs.folder)
  const here = realPaths(["."])
  const named = realPaths(needs.secrets)
  const nearby = here.flatMap(entriesIn).filter(isNamedLikeSecret)
  const secrets = [...named, ...nearby, ...realPaths(systemSecrets)]
  // These folders may have secrets of which this process knows nothing.
  const personal = [...here, ...realPaths([homeFolder()]), ...named.map((path) => dirname(path))]

  /** Resolves paths that the operator has allowed, and leaves out the secrets inside them. */
  const chosen = (paths: Paths): Paths =>
    realPaths(paths).filter((path) => !secrets.includes(path)).flatMap(leaveOut(secrets))
  const isPrivate = (path: string): boolean => [...secrets, ...personal].some((own) => isWithin(own, path))
  /** Resolves paths that are probably needed, and drops each one that is or contains a secret or a personal folder. */
  const guessed = (paths: Paths): Paths => realPaths(paths).filter((path) => !isPrivate(path))

  const closed = [...secrets, ...personal.filter((path) => !system.includes(path))]
  const open = realPaths(system).flatMap(leaveOut(closed))
  const isOpen = (path: string): boolean => open.some((tree) => isWithin(path, tree))
  // The links in the team's own folders open nothing.
  const searched = [...needs.searchPath, dirname(process.execPath)].filter((each) =>
    !isWithin(followLinks(each), folder)
  )
  const tools = listTools(searched, needs.isInstalled ? [needs.program] : [], { isOpen, isPrivate })
  const needed = guessed([
    needs.program,
    ...new Set(tools),
    ...listNamedPaths(needs.variables),
    ...listPackages(folder)
  ])
  const hasGpu = usesGpu(needs.variables)

  return {
    read: [
      ...open,
      // Landlock keeps other processes' memory, files and variables closed all the same.
      "/proc",
      ...new Set(needed.filter((path) => !isOpen(path))),
      ...leaveOut(secrets)(folder),
      ...chosen(needs.allowRead)
    ],
    // CUDA writes its threads' names to /proc.
    overwrite: hasGpu ? ["/proc"] : [],
    makeFiles: [needs.exchange],
    // SP1's GPU server has its socket in /tmp, whatever TMPDIR says. The right to delete it covers all of /tmp.
    makeSockets: hasGpu ? ["/tmp"] : [],
    write: [
      ...needs.own,
      ...needs.devices.flatMap(leaveOut(secrets)),
      ...guessed(pathsIn(needs.variables["SP1_CACHE"])),
      ...chosen(needs.allowWrite)
    ]
  }
}
