// @module-tag realtime
import { execFileSync } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { expect, it, onTestFinished } from "vitest"

const source = new URL("../../../src/platform/process/ResolveOnce.ts", import.meta.url)

const library = (folder, name) => ({
  [`${folder}/package.json`]: JSON.stringify({ exports: { import: "./index.mjs", require: "./index.cjs" } }),
  [`${folder}/index.mjs`]: `export default "${name}"`,
  [`${folder}/index.cjs`]: `module.exports = "required ${name}"`
})

const files = {
  ...library("node_modules/library", "outer"),
  ...library("inner/node_modules/library", "inner"),
  "first.mjs": `export { default } from "library"`,
  "second.mjs": `export { default } from "library"`,
  "third.cjs": `module.exports = require("library")`,
  "inner/first.mjs": `export { default } from "library"`,
  "inner/second.mjs": `export { default } from "./first.mjs"`,
  "main.mjs": `
    import { registerHooks } from "node:module"
    import { resolveImportsOnce } from "${source}"
    let lookups = 0
    registerHooks({
      resolve(specifier, context, next) {
        if (specifier === "library" && context.conditions.includes("import")) lookups++
        return next(specifier, context)
      }
    })
    resolveImportsOnce()
    const values = []
    for (const path of ["./first.mjs", "./second.mjs", "./third.cjs", "./inner/second.mjs"]) {
      values.push((await import(path)).default)
    }
    console.log(JSON.stringify({ lookups, values }))`
}

it("looks a package up once for each folder, and keeps its versions and its two forms apart", () => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-imports-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  const { lookups, values } = JSON.parse(
    execFileSync(process.execPath, [join(folder, "main.mjs")], { encoding: "utf8" })
  )
  expect(values).toEqual(["outer", "outer", "required outer", "inner"])
  expect(lookups).toBe(2)
})
