/** The linter keeps the parts of `src` in their order. */
import { assert, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { cpSync, globSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"

const parts = ["cli", "laboratory", "devnet", "prover", "rollup", "proofs", "chains", "platform", "domain"]

/** The files that `npm run lint` reports, of a project that has only these. */
const reported = (files: Record<string, string>) => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-walls-"))
  try {
    for (const name of [".oxlintrc.json", "test/support/lintRules.js"])
      cpSync(join(packageRoot, name), join(folder, name))
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true })
      writeFileSync(join(folder, name), text)
    }
    const oxlint = join(packageRoot, "node_modules/.bin/oxlint")
    const { status, stdout } = spawnSync(oxlint, ["--deny-warnings", "--format", "json"], {
      cwd: folder,
      encoding: "utf8"
    })
    assert.strictEqual(status, 1)
    return JSON.parse(stdout).diagnostics.map(({ filename }) => filename).sort()
  } finally {
    rmSync(folder, { recursive: true })
  }
}

const importing = (from: string, name = "x") => `import { ${name} } from "${from}"\nexport const y = () => ${name}\n`

it("src has nine parts, main.ts, and the entry points lignum/abi and lignum/testing", () => {
  assert.sameMembers(readdirSync(join(packageRoot, "src")), [...parts, "abi", "testing", "main.ts"])
})

it("an import against the order fails the linter, and no other", () => {
  const pairs = parts.flatMap((from) =>
    parts.filter((to) => to !== from).map((to) => ({ from, to, file: `src/${from}/deep/${to}.ts` }))
  )
  const against = pairs.filter(({ from, to }) =>
    parts.indexOf(to) < parts.indexOf(from) || from === "prover" && to === "rollup"
  )
  const files = Object.fromEntries(pairs.map(({ file, to }) => [file, importing(`../../${to}/x.ts`)]))
  assert.deepStrictEqual(reported(files), against.map(({ file }) => file).sort())
})

it("a cycle fails the linter, and so does a module of Node in the domain", () => {
  const files = {
    "src/domain/file.ts": importing("node:fs", "readFile"),
    "src/platform/file.ts": importing("node:fs", "readFile"),
    "src/proofs/a.ts": importing("./b.ts", "y as x").replace("=> y as x", "=> x"),
    "src/proofs/b.ts": importing("./a.ts", "y as x").replace("=> y as x", "=> x")
  }
  assert.deepStrictEqual(reported(files), ["src/domain/file.ts", "src/proofs/a.ts", "src/proofs/b.ts"])
})

it("no other spelling of an import gets through a wall", () => {
  const files = {
    "src/domain/a.ts": importing("fs"),
    "src/domain/b.ts": importing("@effect/platform-node/NodeServices"),
    "src/domain/c.ts": importing("../../src/platform/x.ts"),
    "src/domain/d.ts": importing("../main.ts"),
    "src/prover/e.ts": importing("lignum/rollup"),
    "src/prover/f.ts": `import type { X } from "../rollup/x.ts"\nexport type Y = X\n`,
    "src/prover/g.ts": `export const y = () => import("../rollup/x.ts")\n`
  }
  assert.deepStrictEqual(reported(files), Object.keys(files))
})

it("no type in src imports a file by itself, which the linter would not see", () => {
  const inType = /typeof import\("\.|import\("\.[^"]+"\)\.[A-Z]/
  for (const type of [`import("../x.ts").X`, `typeof import("./x.ts")`]) assert.match(type, inType)
  const files = globSync(join(packageRoot, "src/**/*.{ts,tsx}"))
  assert.isNotEmpty(files)
  assert.deepStrictEqual(files.filter((file) => inType.test(readFileSync(file, "utf8"))), [])
})

it("only the retry helper may retry", () => {
  const using = (call: string) =>
    `import { Effect, Stream } from "effect"\nexport const y = () => [Effect, Stream, ${call}]\n`
  const files = {
    "src/chains/a.ts": using("Effect.retry"),
    "src/prover/b.ts": using("Stream.retry"),
    "src/rollup/c.ts": using("Effect.eventually")
  }
  assert.deepStrictEqual(
    reported({ ...files, "src/platform/telemetry/Retry.ts": using("Stream.retry") }),
    Object.keys(files)
  )
})

it("the linter wants one declaration for each name", () => {
  const files = {
    "src/pair.ts": "export const [a, b] = [1, 2]\n",
    "src/parts.ts": "export const [a, b] = process.argv\n"
  }
  assert.deepStrictEqual(reported(files), ["src/pair.ts"])
})
