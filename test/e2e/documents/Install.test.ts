/** The name `lignum` on the npm registry belongs to another project, whose code no reader may be told to run. */
import { assert, it } from "@effect/vitest"
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import manifest from "../../../package.json" with { type: "json" }
import { packageRoot } from "../../../src/platform/process/Folders.ts"

const documents = globSync(["*.md", "{bench,circuits,contracts,docs,examples,ops}/**/*.md"], { cwd: packageRoot })
  .map((name) => ({ name, text: readFileSync(join(packageRoot, name), "utf8") }))

const namesOf = (isWrong) => documents.filter(({ text }) => isWrong(text)).map(({ name }) => name)

const installsByName = (text) => /\b(?:npm|pnpm|yarn) (?:install|i|add)(?: +-[\w=-]+)* +lignum(?![\w-])/.test(text)

const runsBeforeInstall = (text) => {
  const run = text.search(/\b(?:npx|npm exec)(?: +-[\w=-]*)* +lignum\b/)
  return run >= 0 && !/npm install (?:git\+|\.\/lignum-)/.test(text.slice(0, run))
}

it("no document installs lignum by its name", () => {
  assert.isTrue(["npm install lignum", "`npm i -g lignum@latest`"].every(installsByName))
  assert.isAbove(documents.length, 20)
  assert.deepStrictEqual(namesOf(installsByName), [])
})

it("no document runs `npx lignum` before it has installed the package", () => {
  assert.isTrue(runsBeforeInstall("npx lignum node\nnpm install ./lignum-1.0.0.tgz"))
  assert.deepStrictEqual(namesOf(runsBeforeInstall), [])
})

it("documents name the tarball of this version", () => {
  const hasOther = (text) =>
    [...text.matchAll(/lignum-(?:lean-)?([\d.]+)\.tgz/g)].some(([, version]) => version !== manifest.version)
  assert.deepStrictEqual(namesOf(hasOther).filter((name) => name !== "CHANGELOG.md"), [])
})
