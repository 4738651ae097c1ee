/**
 * Where this package is, and where it keeps what it builds.
 */
import { accessSync, constants, realpathSync, statSync } from "node:fs"
import { homedir, tmpdir } from "node:os"
import { join, sep } from "node:path"
import { fileURLToPath } from "node:url"

/** The folder with the sources of contracts and circuits, and the devnet's keys. */
export const packageRoot = fileURLToPath(new URL("../../..", import.meta.url))

/**
 * Whether another project has installed this package. Its folder may then be read-only, and the next installation
 * replaces it.
 */
export const isInstalled = packageRoot.includes(`${sep}node_modules${sep}`)

/** Returns the user's home folder, or `/` as Docker does if neither `HOME` nor `/etc/passwd` has one. */
export const homeFolder = (): string => {
  try {
    return homedir()
  } catch {
    return "/"
  }
}

/**
 * Changes to `/` if the working directory was deleted, as a new release's installation may do. Node would start no
 * worker thread there.
 */
export const leaveDeletedFolder = (): void => {
  try {
    realpathSync.native(".")
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") process.chdir("/")
  }
}

/** The `RuntimeDirectory` of `ops/lignum.service`. */
const runtimeFolder = "/run/lignum"

/**
 * Returns the folder that all of a user's processes share: the service's runtime folder if this user owns it, else the
 * temporary folder. systemd's `PrivateTmp` gives each service its own /tmp.
 */
const sharedFolder = (): string => {
  try {
    accessSync(runtimeFolder, constants.W_OK)
    return statSync(runtimeFolder).uid === process.geteuid!() ? runtimeFolder : tmpdir()
  } catch {
    return tmpdir()
  }
}

/** A temporary path that all of a user's processes share. It has the user's id, because a user may have no name. */
export const usersTemporary = (name: string): string => join(sharedFolder(), `lignum-${process.geteuid!()}-${name}`)

/**
 * The folder for compiled code, circuits and keys that are built when they are first needed. It can be deleted at any
 * time.
 */
export const buildFolder = isInstalled
  ? join(process.env["XDG_CACHE_HOME"] ?? join(homeFolder(), ".cache"), "lignum")
  : join(packageRoot, "build")
