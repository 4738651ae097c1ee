// @module-tag realtime
/** An Effect project outside the checkout adds lignum, and pastes the README's test and the manual's programs. */
import { Struct } from "effect"
import { assert, beforeAll, describe, it } from "@effect/vitest"
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import manifest from "../../../package.json" with { type: "json" }
import { writeLean } from "../../../packaging/lean.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { blocksIn, commandsOf, textOf } from "../documents/pages.ts"
import { expectSettlement, libraryPrograms, packClone, shellIn } from "./user.ts"

const pnpmVersion = "12.31.0"
const lignum = "node_modules/.bin/lignum"

const versions = Struct.pick(manifest.devDependencies, ["effect", "@effect/vitest"])

const folder = mkdtempSync(join(tmpdir(), "lignum-library-"))
const programs = [
  join(folder, "tools", "node_modules", ".bin"),
  join(packageRoot, "node_modules", `node-linux-${process.arch}`, "bin")
]

const blockOf = (page, language) => blocksIn(textOf(page)).find((block) => block.language === language).text

beforeAll(async () => {
  const clone = join(folder, "clone")
  const { tarball } = await packClone(clone)
  writeLean(join(clone, tarball), join(clone, tarball.replace("lignum", "lignum-lean")))
  await shellIn(join(folder, "tools")).run(`npm install --prefix . pnpm@${pnpmVersion}`)
  return () => rmSync(folder, { recursive: true })
})

describe.each([
  { manager: "npm", tarball: "lignum-lean" },
  { manager: "pnpm", tarball: "lignum-lean", settles: true },
  { manager: "npm", tarball: "lignum", settles: true },
  { manager: "pnpm", tarball: "lignum" }
])("$tarball with $manager", ({ manager, settles, tarball }) => {
  const project = join(folder, `${tarball}-${manager}`)
  const shell = shellIn(project, { programs, env: { pnpm_config_store_dir: join(folder, "store") } })
  const megabytes = async () => parseInt(await shell.run("du --summarize --block-size=1MB node_modules"))
  const isLean = tarball === "lignum-lean"
  let added

  beforeAll(async () => {
    const tools = ["vitest", "typescript", "@types/node"].map((name) => [name, manifest.devDependencies[name]])
    const dependencies = { ...versions, ...Object.fromEntries(tools) }
    writeFileSync(join(project, "package.json"), JSON.stringify({ private: true, type: "module", dependencies }))
    if (!isLean) writeFileSync(join(project, "pnpm-workspace.yaml"), blockOf("docs/start/install.md", "yaml"))
    await shell.run(`${manager} install`)
    const before = await megabytes()
    await shell.run(`${manager} add ../clone/${tarball}-${manifest.version}.tgz viem@${manifest.dependencies.viem}`)
    added = await megabytes() - before
    console.log(`${tarball} with ${manager} adds ${added} MB`)
    return () => rmSync(project, { recursive: true })
  })

  it("has one Effect, with which the programs type-check and the tests pass", async () => {
    const copies =
      "find node_modules -path '*/node_modules/effect/package.json' -o -path node_modules/effect/package.json"
    assert.strictEqual(
      await shell.run(`${copies} | xargs grep --no-filename '^  "version"' | xargs`),
      `version: ${versions.effect},`
    )

    const [node, tool, start, test, reader] = libraryPrograms()
    const files = {
      "prover.mts": node,
      "follow.mts": tool,
      "start.mts": start,
      "settled.mts": reader,
      "bot.mts": blockOf("docs/start/settlements.md", "ts"),
      "strategy.mts": blockOf("docs/start/strategy.md", "ts"),
      "manual.test.mts": test,
      "turns.test.ts": blockOf("docs/start/virtual-time.md", "ts"),
      "tsconfig.json": blockOf("docs/start/library.md", "json")
    }
    for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text)
    await shell.run("node_modules/.bin/tsc --checkers 1")
    await shell.run(
      "node_modules/.bin/vitest run --no-isolate --maxWorkers=1 --no-color | tee log && grep -q 'Tests  2 passed' log"
    )
    assert.include((await shell.attempt("node prover.mts")).stderr, "join.json: the file does not exist")
  })

  if (isLean)
    it("is small, and leaves the project's Node alone", async () => {
      assert.isAtMost(added, 300)
      assert.strictEqual(
        await shell.run(
          "find node_modules -name 'node-linux-*' -o -name '@aztec*' -o -name '@noir-lang*' -o -name '@foundry-rs*'"
        ),
        ""
      )
      await shell.run("test ! -e node_modules/.bin/node")
    })

  if (isLean && settles)
    it("says what a missing part needs", async () => {
      const noir = "--circuit node_modules/lignum/examples/counter/rules.nr --crs node_modules/lignum/circuits/crs"
      for (const words of [
        "devnet --until-updates 1",
        "devnet --proof-system ultrahonk --development-crs",
        `keys build ${noir} --directory keys`
      ]) {
        const { code, stderr } = await shell.attempt(`${lignum} ${words}`)
        assert.isAbove(code, 0)
        assert.match(stderr, /install lignum's full package/)
        assert.notMatch(stderr, /defect|^\s+at /m)
      }
    })

  if (settles)
    it("settles real proofs, whose workers use the project's Effect", async () => {
      await expectSettlement(shell, `LIGNUM_ANVIL='${join(packageRoot, "node_modules", ".bin", "anvil")}' ${lignum}`)
    })
})

it("the manual's commands run its first test in an empty folder", async () => {
  const project = join(folder, "readme")
  const shell = shellIn(project, { programs })
  const tarball = `lignum-lean-${manifest.version}.tgz`
  copyFileSync(join(folder, "clone", tarball), join(project, tarball))
  writeFileSync(join(project, "turns.test.ts"), blockOf("docs/start/virtual-time.md", "ts"))
  const { text } = blocksIn(textOf("docs/start/virtual-time.md")).find((block) => block.text.includes(tarball))
  const [install, test] = commandsOf(text)
  await shell.run(install)
  await shell.run(`${test} --no-color | tee log && grep -q 'Tests  1 passed' log`)
})
