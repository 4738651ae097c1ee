/**
 * Fails when a rule of `docs/spec/README.md` has no test, or no section in `docs/spec/`. With `--list`, it prints each
 * rule's tests.
 */
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"

const root = fileURLToPath(new URL("../..", import.meta.url))

const filesBelow = (folder: string, suffix: RegExp): ReadonlyArray<string> =>
  readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).map((file) => join(folder, file)).filter((
    file
  ) => suffix.test(file)).sort()

const idsIn = (file: string, pattern: RegExp): ReadonlyArray<string> =>
  Array.from(readFileSync(join(root, file), "utf8").matchAll(pattern), ([, id]) => id!)

/** Rule IDs in the order of the document's table, which has ranges such as "CP-1 to CP-4". */
const rules = idsIn("docs/spec/README.md", /\b[A-Z]{2}-1 to ([A-Z]{2}-\d+)/g).flatMap((last) =>
  Array.from({ length: Number(last.slice(3)) }, (_, index) => `${last.slice(0, 3)}${index + 1}`)
)
const sections = filesBelow("docs/spec", /\.md$/).flatMap((file) => idsIn(file, /^#+ ([A-Z]{2}-\d+): /gm))

/**
 * Names of tests by file: the texts of `describe`, `it` and their like, names in tables, and forge's test functions,
 * whose names spell CP-1 as CP1.
 */
const namesIn = (file: string): ReadonlyArray<string> => {
  const text = readFileSync(join(root, file), "utf8")
  return file.endsWith(".sol")
    ? [...text.matchAll(/function ((?:test|invariant)\w+)/g)].map(([, name]) => name!)
    : [...text.matchAll(/(?:\b(?:it|describe|layer|virtual|test)\b|\bname:)[^"`\n]*["`]([^"`]+)["`]/g)].map((
      [, name]
    ) => name!)
}

const tests = [...filesBelow("test", /\.test\.ts$/), ...filesBelow("contracts/test", /\.t\.sol$/)].map((file) => ({
  file,
  names: namesIn(file)
}))

/** Whether a test's name cites a rule. */
const cites = (name: string, id: string): boolean =>
  new RegExp(`\\b${id}\\b`).test(name) ||
  new RegExp(`(?:test|_|invariant)(?:Fuzz_)?${id.replace("-", "")}(?!\\d)`).test(name)

let uncited = 0
for (const id of rules) {
  const citing = tests.flatMap(({ file, names }) => {
    const count = names.filter((name) => cites(name, id)).length
    return count === 0 ? [] : [`${file} (${count})`]
  })
  if (citing.length === 0) uncited++
  if (citing.length === 0 || process.argv.includes("--list"))
    console.log(`${id}  ${citing.length > 0 ? citing.join(", ") : "NO TEST CITES IT"}`)
}
if (rules.length === 0) throw new Error("docs/spec/README.md lists no rules")
if (uncited > 0) console.log(`${uncited} rules are cited by no test`)

const faults = [
  ...rules.filter((id) => !sections.includes(id)).map((id) => `${id} has no section in docs/spec/`),
  ...sections.filter((id) => !rules.includes(id)).map((id) => `${id} is not in the table of docs/spec/README.md`)
]
for (const line of faults) console.log(line)
process.exitCode = uncited + faults.length > 0 ? 1 : 0
