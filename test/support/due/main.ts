/** `npm run due`: runs the slow, heavy and long tests that are due, and updates `.ci/record.json`. */
import { Schema } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { join, normalize } from "node:path"
import { parseArgs } from "node:util"
import { buildFolder, packageRoot } from "../../../src/platform/process/Folders.ts"
import type { Outcome } from "../FileReporter.ts"
import { afterSecondTries, hasFailed, list, sumUp } from "../outcomes.ts"
import { readCommit } from "./commit.ts"
import { runFiles } from "./runFiles.ts"
import { costIn, namesFile, recordAfter, type Result, select, type TestRecord } from "./selection.ts"
import { readTree, runsAlone, testFilesIn } from "./testFiles.ts"

const usage = `usage: npm run due [-- OPTION | PATH...]
  --list        show the selection, and run nothing
  --ci SECONDS  keep the time limits of a CI run that began so long ago, and write build/record.json instead
  PATH...       run and record the files whose paths contain one of these`

const refuse = (message: string): never => {
  console.error(message)
  process.exit(2)
}

const orRefuse = <A>(read: () => A, remedy: string): A => {
  try {
    return read()
  } catch (error) {
    return refuse(`${error.message}\n${remedy}`)
  }
}

const options = { list: { type: "boolean" }, ci: { type: "string" } } as const
const { positionals, values: { ci, list: onlyLists } } = orRefuse(() => parseArgs({ options, allowPositionals: true }), usage)
const paths = positionals.map(normalize)
if (ci !== undefined && !/^\d+$/.test(ci)) refuse(usage)
const atMinute = (minute: number) => ci === undefined ? undefined : Date.now() + (60 * minute - Number(ci)) * 1_000

const committed = join(packageRoot, ".ci", "record.json")
const text = Schema.optionalKey(Schema.String)
const Entry = Schema.Struct({ cpu: Schema.optionalKey(Schema.Natural), hash: text, onChain: text, failed: Schema.optionalKey(Schema.Boolean) })
const decode = Schema.decodeSync(Schema.fromJsonString(Schema.Struct({ files: Schema.Record(Schema.String, Entry) })))
const readRecord = (): TestRecord =>
  orRefuse(() => decode(readFileSync(committed, "utf8")), "Restore .ci/record.json with git. In a merge conflict, take either side.")

/** One line for each file keeps diffs small. */
const textOf = ({ files }: TestRecord): string => {
  const lines = Object.entries(files).map(([name, entry]) => `    ${JSON.stringify(name)}: ${JSON.stringify(entry)}`)
  return `{\n  "files": {\n${lines.join(",\n")}\n  }\n}\n`
}

/** A file that runs alone holds both cores. */
const resultOf = (outcome: Outcome): Result => {
  const { cpu, name, passed, seconds } = outcome
  if (hasFailed(outcome)) return "failed"
  return passed === 0 ? "skipped" : { cpu: Math.ceil(runsAlone(name) ? 2 * seconds : cpu) }
}

const record = readRecord()
const tree = readTree(packageRoot)
const tests = testFilesIn(tree)
const names = tests.map(({ name }) => name)
for (const path of paths) if (!names.some((name) => name.includes(path))) refuse(`No slow, heavy or long test has ${path} in its path.`)
for (const part of readCommit(packageRoot, 1).rerun) {
  if (tree.keys().some((path) => namesFile(part, path))) continue
  refuse(`The last commit has the trailer "Rerun: ${part}", which names no test file. Write its path, or the end of that.`)
}

const { changed = [], manual = [], postponed = [], required, shard = [], added = [] } = paths.length > 0
  ? { required: names.filter((name) => paths.some((path) => name.includes(path))) }
  : select(tests, record, readCommit(packageRoot))
const groups = { Required: required, "This commit's shard": shard, New: added, Changed: changed }
// Long files start early, so that no core is idle at the end.
const files = Object.values(groups).flatMap((group) => group.toSorted((one, other) => costIn(record, other) - costIn(record, one)))

const listLeftOut = () => {
  const listed = [...files, ...postponed, ...manual]
  if (paths.length === 0) list("Not run, and unchanged since they passed", names.filter((name) => !listed.includes(name)))
  list("Not run, although due: the budget is spent", postponed)
  list("Not run, although due: run them with `npm run due -- PATH`", manual)
}

for (const [title, group] of Object.entries(groups)) list(title, group)
if (onlyLists) listLeftOut()
else {
  // Stopping the tests' processes takes up to 20 seconds.
  const { first, second } = await runFiles({ files, required, closesAt: atMinute(60) }, atMinute(79))
  const results = new Map(afterSecondTries(first, second).map((outcome) => [outcome.name, resultOf(outcome)]))
  // An error outside any test may stem from any file, so none counts as passed.
  const counted = new Map([...results].filter(([, result]) => result === "failed" || !results.has("vitest")))
  const target = ci === undefined ? committed : join(buildFolder, "record.json")
  writeFileSync(target, textOf(recordAfter(tests, readRecord(), counted)))
  console.log("\n== Summary")
  listLeftOut()
  list("Not run to their end: the time was up", files.filter((name) => !results.has(name)))
  sumUp(first, second)
}
