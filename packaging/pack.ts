/**
 * Writes tarballs whose bytes depend only on the files' names and contents.
 *
 * `npm pack` fixes the order, times and owners of its entries, but keeps their modes, which come from the umask. So the
 * files are unpacked into a temporary folder, get fixed modes there, and are packed again.
 */
import { execFileSync } from "node:child_process"
import { copyFileSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

/** Packs a folder without building it. Returns the path of the tarball, which lies in that folder. */
export const pack = (folder: string): string => {
  const flags = ["--ignore-scripts", "--loglevel=error"]
  const name = execFileSync("npm", ["pack", ...flags], { cwd: folder, encoding: "utf8" })
  return join(folder, name.trim())
}

/** @param change edits the unpacked files. `at` gives the place of a path in the package */
export const repack = (from: string, to: string, change?: (at: (path: string) => string) => void): void => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-pack-"))
  try {
    execFileSync("tar", ["-xzf", from, "--strip-components=1", "-C", folder])
    change?.((path) => join(folder, path))
    execFileSync("chmod", ["-R", "u=rwX,go=rX", folder])
    copyFileSync(pack(folder), to)
  } finally {
    rmSync(folder, { recursive: true })
  }
}
