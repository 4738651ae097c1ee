/** No compiler reads the tests, so a stale import would show only when its test runs, which for a long test is rare. */
import { globSync, readFileSync } from "node:fs"
import { dirname, join, relative } from "node:path"
import { expect, it } from "vitest"
import { packageRoot } from "../../src/platform/process/Folders.ts"

const textOf = (file) => readFileSync(file, "utf8")

/** The entries of a list such as `a, type B, c as d`. Each is a name, and perhaps its new name. */
const entriesOf = (list) => list.split(",").map((entry) => entry.replace(/\btype /, "").trim().split(/ as |: /))

const findExports = (file) => {
  const text = textOf(file)
  const declared = text.matchAll(
    /^export (?:(?:abstract|async) )?(?:class|const|function\*?|interface|let|type|\* as) (\w+)/gm
  )
  const listed = text.matchAll(/^export (?:const |type )?[{[]([^\]}]*)/gm)
  const passedOn = text.matchAll(/^export \* from "(\..*)"/gm)
  return [
    ...declared.map(([, name]) => name),
    ...listed.flatMap(([, list]) => entriesOf(list).map((names) => names.at(-1))),
    ...passedOn.flatMap(([, path]) => exportsOf(join(dirname(file), path)))
  ]
}

const known = new Map()
const exportsOf = (file) => known.get(file) ?? known.set(file, findExports(file)).get(file)

/** Further down, a test may have the texts of other programs. */
const headOf = (file) => textOf(file).split(/^(?:const|describe|export|it)\b/m)[0]

const staleImportsOf = (file, text = headOf(file)) =>
  [...text.matchAll(/^import (?:type )?\{([^}]*)\} from "(\..*\.tsx?)"/gm)].flatMap(([, list, path]) => {
    const names = entriesOf(list).map(([name]) => name).filter(Boolean)
    const stale = names.filter((name) => !exportsOf(join(dirname(file), path)).includes(name))
    return stale.map((name) => `${relative(packageRoot, file)}: ${path} has no ${name}`)
  })

it("each name that a test imports from the project exists", () => {
  expect(globSync(join(packageRoot, "test/**/*.ts")).flatMap((file) => staleImportsOf(file))).toEqual([])
})

it("a name that has moved is found", () => {
  expect(staleImportsOf(import.meta.filename, `import { moved, until } from "./until.ts"`)).toEqual([
    "test/support/imports.test.ts: ./until.ts has no moved"
  ])
})
