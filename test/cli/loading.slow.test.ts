// @module-tag realtime
/** A command loads only what it needs. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { leastJoin } from "../prover/node/configurations.ts"
import { lignumHere } from "./lignum.ts"
import { libp2p, provers, recordModules, viem } from "./loadedModules.ts"

const main = join(packageRoot, "src", "main.ts")

it.each([
  ["--version", /^lignum v\d/],
  ["--help", /^ {2}status +Show whether/m],
  ["statsu", /Did you mean this\? status/]
])("lignum %s loads neither viem, libp2p nor a prover", (word, answer) => {
  const { loaded, stderr, stdout } = recordModules(main, [word])
  expect(stdout + stderr).toMatch(answer)
  expect(loaded(/cli\/lignum\.ts$/)).toHaveLength(1)
  expect(loaded(viem, libp2p, provers)).toEqual([])
})

it("init and status load neither libp2p nor a prover", () => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-loading-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, "join.json"), JSON.stringify(leastJoin))
  const init = recordModules(main, ["init", "--join", "join.json", "--l1", "https://l1.example"], folder)
  expect(init.stdout).toContain("prover.json is ready")
  const status = recordModules(main, ["status", "--config", "prover.json"], folder)
  expect(status.stderr).toContain("the file does not exist")
  for (const { loaded } of [init, status]) {
    expect(loaded(viem)).not.toEqual([])
    expect(loaded(libp2p, provers)).toEqual([])
  }
})

it("a single node loads nothing of a cluster", () => {
  const { loaded } = recordModules(join(packageRoot, "src", "prover", "Node.ts"), [])
  expect(loaded(libp2p)).not.toEqual([])
  expect(loaded(/effect\/dist\/cluster\//)).toEqual([])
})

it("shell completion knows the flags of all commands", async () => {
  const { stdout } = await lignumHere(["--completions", "bash"])
  for (const flag of ["--dry-run", "--highest-base-fee", "--as-prover"]) expect(stdout).toContain(flag)
})
