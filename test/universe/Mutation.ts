/**
 * Mechanical mutants of the roles, the outbox and the store. There are two changes: a condition or a
 * comparison is negated, and a statement `yield* …` is deleted.
 */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { parseSync, Visitor } from "vite"
import { root, type Site } from "./Site.ts"

const folders = ["src/prover/roles/", "src/domain/outbox/", "src/prover/store/"]

const comparisons = ["===", "!==", "<", "<=", ">", ">="]

/** Every place of a source that can be mutated, in the order of the text. */
export const sitesIn = (file: string, source: string): ReadonlyArray<Site> => {
  const sites = new Map<string, Site>()
  const add = (change: Site["change"], { end, start }: { start: number; end: number }) => {
    const line = source.slice(0, start).split("\n").length
    const code = source.slice(start, end).replace(/\s+/g, " ").slice(0, 80)
    sites.set(`${start} ${end}`, { name: `${file}:${line} ${change}: ${code}`, file, start, end, change })
  }
  new Visitor({
    IfStatement: ({ test }) => add("negated", test),
    ConditionalExpression: ({ test }) => add("negated", test),
    BinaryExpression: (node) => comparisons.includes(node.operator) && add("negated", node),
    ExpressionStatement: ({ expression }) => expression.type === "YieldExpression" && add("deleted", expression)
  }).visit(parseSync(file, source).program)
  return [...sites.values()].sort((a, b) => a.start - b.start || a.end - b.end)
}

/**
 * The mutants of all modules in those folders that a simulated node loads. It does not load those for
 * Postgres.
 */
export const allSites = (loaded: ReadonlyArray<string>): ReadonlyArray<Site> =>
  loaded.filter((file) => folders.some((folder) => file.startsWith(folder))).sort()
    .flatMap((file) => sitesIn(file, readFileSync(join(root, file), "utf8")))
