/** Tells which lines of the surface the user docs show. Only those are promised. */
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"

const userDocs = globSync(["README.md", "SECURITY.md", "docs/**/*.md", "examples/*/*.{md,ts}"], {
  cwd: packageRoot,
  exclude: ["docs/contributor/**", "docs/reference/releases.md"]
}).map((path) => ({ path, text: readFileSync(join(packageRoot, path), "utf8") }))

const wordsIn = (text: string, pattern: RegExp): Array<string> =>
  [...text.matchAll(pattern)].flatMap(([, part]) => part.match(/(?<![\w./-])\w+/g) ?? [])

const withoutBlocks = (page: string): string => page.replace(/^```[^]*?^```/gm, "")

const shownNames = new Set(userDocs.flatMap(({ path, text }) => [
  ...wordsIn(text, /import(?: type)? \{([^}]*)\} from "lignum\//g),
  ...path.endsWith(".md") ? wordsIn(withoutBlocks(text), /`([^`]+)`/g) : []
]))

/**
 * The generated reference shows every command, option, field, route, metric and condition, and the manual offers
 * `lignum/abi` as a whole. Any other export counts if a user doc imports it, or names it as code.
 */
export const isDocumented = (line: string): boolean => {
  const [kind, entry, name] = line.split(" ")
  return !["export", "type"].includes(kind) || entry === "lignum/abi" || shownNames.has(name)
}
