/**
 * Where this package is, and where it keeps what it builds.
 */
import { homedir } from "node:os"
import { join, sep } from "node:path"
import { fileURLToPath } from "node:url"

/** The folder with the sources of contracts and circuits, and the devnet's keys. */
export const packageRoot = fileURLToPath(new URL("../../..", import.meta.url))

/** Whether another project has installed this package. Its folder may then be read-only, and the next installation replaces it. */
export const isInstalled = packageRoot.includes(`${sep}node_modules${sep}`)

/** The folder for compiled code, circuits and keys that are built when they are first needed. It can be deleted at any time. */
export const buildFolder = isInstalled ? join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "lignum") : join(packageRoot, "build")
