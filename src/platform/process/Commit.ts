/**
 * Finds the commit that this program was made from.
 */
import { spawnSync } from "node:child_process"
import { existsSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { packageRoot } from "./Folders.ts"

/** The package's build, `git archive` and the Nix flake write the commit here. A checkout has a placeholder. */
const recorded = new URL("./commit.txt", import.meta.url)

/** Runs git in lignum's package folder, and returns its trimmed output. Undefined if it fails. */
const git = (...args: ReadonlyArray<string>): string | undefined => {
  const { status, stdout } = spawnSync("git", ["--no-optional-locks", ...args], { cwd: packageRoot, encoding: "utf8" })
  return status === 0 ? stdout.trim() : undefined
}

/** Returns the checkout's HEAD commit, with `-dirty` if tracked files differ. Undefined outside a git checkout. */
const commitOfCheckout = (): string | undefined => {
  // Otherwise git would answer for a project that has installed this package.
  if (!existsSync(join(packageRoot, ".git"))) return undefined
  const commit = git("rev-parse", "HEAD")
  if (commit === undefined) return undefined
  return git("status", "--porcelain", "--untracked-files=no") === "" ? commit : `${commit}-dirty`
}

/**
 * Returns the hash of the commit that this program was built from, with `-dirty` if files were changed after it.
 * Returns undefined for a plain copy of the sources.
 */
export const findCommit = (): string | undefined => {
  const text = existsSync(recorded) ? readFileSync(recorded, "utf8").trim() : ""
  return /^[0-9a-f]{40,64}(-dirty)?$/.test(text) ? text : commitOfCheckout()
}

/** Adds the commit to a version, like `0.2.0 (commit 6f833ad2c0de)`. */
export const withCommit = (version: string): string => {
  const commit = findCommit()
  return commit === undefined ? version : `${version} (commit ${commit.replace(/(?<=^\w{12})\w+/, "")})`
}
