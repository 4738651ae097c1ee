/**
 * Decides whether a file with a secret is open to other users.
 *
 * Demanding mode 600 fails wherever another program sets the mode. Kubernetes and systemd deliver secrets in read-only
 * files of root, and Kubernetes opens every file of a volume to the pod's group before each start.
 */
import { Result } from "effect"
import { realpathSync, type Stats, statSync } from "node:fs"
import { dirname } from "node:path"

const groupReads = 0o040
const groupWrites = 0o020
const allRead = 0o004
const inheritsGroup = 0o2000

/** Whether the process runs in a Kubernetes pod, judged by `KUBERNETES_SERVICE_HOST`. */
const isInPod = (): boolean => Boolean(process.env["KUBERNETES_SERVICE_HOST"])

/** Whether a file is in a Kubernetes Secret's folder, like `..2026_01_31_12_00_00.123`, which only one pod can see. */
const isInSecretVolume = (realPath: string): boolean => /\/\.\.\d{4}_[\d_.]+\//.test(realPath)

/** Whether a file's group is the pod's `fsGroup`, which owns the files and folders of its volumes. */
const hasPodsGroup = (realPath: string, { gid }: Stats): boolean => {
  const folder = statSync(dirname(realPath))
  return isInPod() && (folder.mode & inheritsGroup) !== 0 && folder.gid === gid && process.getgroups!().includes(gid)
}

/** The rights beyond the owner's that expose nothing. The right of everyone to write is never among them. */
const harmlessRights = (realPath: string): number => {
  const file = statSync(realPath)
  const isFromRoot = file.uid === 0 && process.geteuid!() !== 0
  // A secret that is mounted with `subPath` is a single file, without the volume's folders.
  if (isInSecretVolume(realPath) || (isFromRoot && isInPod())) return groupReads | groupWrites | allRead
  if (hasPodsGroup(realPath, file)) return groupReads | groupWrites
  // Root grants a service its secret by a group, or by an access list, which the mode shows as the group's right.
  return isFromRoot ? groupReads : 0
}

/**
 * Whether a file's mode opens it to other users. The rights with which Kubernetes, systemd or root deliver a secret do
 * not count.
 */
export const isExposed = (path: string, mode: number): boolean => {
  const isCredential = dirname(path) === process.env["CREDENTIALS_DIRECTORY"]
  const harmless = Result.getOrElse(Result.try(() => harmlessRights(realpathSync(path))), () => 0)
  return (mode & 0o077 & ~(isCredential ? groupReads : harmless)) !== 0
}
