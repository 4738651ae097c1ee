import { execFileSync } from "node:child_process"
import { normalize } from "node:path"
import type { Commit } from "./selection.ts"

/** A fix is often not the last commit of its push, so its trailer counts for so many commits. */
const recent = 20

export const readCommit = (root: string, commits = recent): Commit => {
  const git = (...words: Array<string>) => execFileSync("git", words, { cwd: root, encoding: "utf8" })
  const trailers = git("log", `--max-count=${commits}`, "--format=%(trailers:key=Rerun,valueonly)")
  return { hash: git("rev-parse", "HEAD").trim(), rerun: (trailers.match(/[^\s,]+/g) ?? []).map(normalize) }
}
