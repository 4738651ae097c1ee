/** Runs the bounded properties in `contracts/symbolic` on the bytecode that lignum deploys. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { execFile, spawnSync } from "node:child_process"
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { delimiter, join } from "node:path"
import { promisify } from "node:util"
import { buildContracts } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { buildFolder, packageRoot } from "../../../src/platform/process/Folders.ts"
import { hasPython } from "../../support/python.ts"

const run = promisify(execFile)
const root = join(buildFolder, "symbolic")
const venv = join(buildFolder, "halmos")
const source = (path) => join(packageRoot, "contracts", path)
const hasVenv = hasPython && spawnSync("python3", ["-c", "import ensurepip"]).status === 0

/** A Foundry project of its own, so that Halmos compiles only the properties. */
const writeProject = async () => {
  rmSync(root, { recursive: true, force: true })
  for (const path of ["src", "symbolic", "test/Defaults.sol"])
    cpSync(source(path), join(root, path), { recursive: true })
  const settings = [`src = "symbolic"`, `solc = "${source("tools/solc")}"`, "offline = true", `evm_version = "cancun"`]
  writeFileSync(join(root, "foundry.toml"), ["[profile.default]", ...settings, "lint.lint_on_build = false"].join("\n"))
  mkdirSync(join(root, "code"))
  const { contracts } = await Effect.runPromise(buildContracts())
  for (const [name, { bytecode }] of Object.entries(contracts)) {
    writeFileSync(join(root, `code/${name}.json`), JSON.stringify({ bytecode: { object: bytecode } }))
  }
}

it("Halmos finds no counterexample to 15 bounded properties", { timeout: 30 * 60_000 }, async ({ skip }) => {
  skip(!hasVenv, "Halmos needs Python 3.15 or newer, with venv.")
  await run("python3", ["-m", "venv", venv])
  await run(join(venv, "bin/pip"), ["install", "--quiet", "--requirement", source("symbolic/requirements.txt")])
  await writeProject()
  const results = join(root, "results.json")
  const solver = ["--solver-command", "yices-smt2 --smt2-model-format --bvconst-in-decimal", "--solver-threads", "1"]
  const flags = [
    "--root",
    root,
    "--loop",
    "4",
    "--solver-timeout-assertion",
    "300s",
    // By default, a branch counts as possible after a millisecond, so a busy machine explores impossible loops.
    "--solver-timeout-branching",
    "200ms",
    "--no-status",
    "--json-output",
    results
  ]
  const PATH = [join(venv, "bin"), join(packageRoot, "node_modules/.bin"), process.env.PATH].join(delimiter)
  const { stderr, stdout } = await run("halmos", [...solver, ...flags], { env: { ...process.env, PATH } }).catch((
    error
  ) => error)
  expect(existsSync(results), stdout + stderr).toBe(true)

  const properties = Object.values(JSON.parse(readFileSync(results, "utf8")).test_results ?? {}).flat()
  // A loop that Halmos has cut short leaves paths unexplored.
  const holding = properties.filter(({ exitcode, num_bounded_loops }) => exitcode === 0 && !num_bounded_loops)
  expect([holding.length, properties.length], stdout + stderr).toEqual([15, 15])
})
