/** The project's Markdown pages, and their parts. */
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"

const patterns = [
  "*.md",
  "docs/**/*.md",
  "examples/*/README.md",
  "{bench/market,ops,packaging}/README.md",
  "circuits/**/README.md"
]

/** Their paths from the project's root. */
export const pages: ReadonlyArray<string> = globSync(patterns, { cwd: packageRoot }).toSorted()

/** These pages describe earlier versions, so they may name what is gone. */
export const histories: ReadonlyArray<string> = ["CHANGELOG.md", "docs/reference/releases.md"]

export const textOf = (page: string): string => readFileSync(join(packageRoot, page), "utf8")

const fence = /^```(\w*)\n([^]*?)^```$/gm

export interface Block {
  readonly language: string
  readonly text: string
}

export const blocksIn = (text: string): ReadonlyArray<Block> =>
  Array.from(text.matchAll(fence), ([, language, code]) => ({ language: language!, text: code!.trim() }))

/** Returns the blocks between a heading and the next one of any level. */
export const blocksUnder = (text: string, heading: string): ReadonlyArray<Block> => {
  let current: string | undefined
  return Array.from(text.matchAll(new RegExp(`^#+ (.*)$|${fence.source}`, "gm"))).flatMap(([all, title]) => {
    current = title ?? current
    return current === heading ? blocksIn(all) : []
  })
}

export const withoutBlocks = (text: string): string => text.replaceAll(fence, "")

/** The commands of a shell script, one a line, without comments. */
export const commandsOf = (script: string): ReadonlyArray<string> =>
  script.replaceAll(/\s*\\\n\s*/g, " ").split("\n")
    .map((line) => line.replace(/(^|\s+)# .*/, "").trim())
    .filter((line) => line !== "")

/** A prover's single steps for a devnet, which has no link. `test/cli/join` runs the one command that they replace. */
export const stepByStep = (): string => {
  const [, afterStart, steps] = textOf("docs/prover/join.md").split(/^(?=## (?:2\. |Step by step))/m)
  return steps.replaceAll(" LINK", " join.json") + afterStart
}
