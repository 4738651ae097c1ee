import { execFile, spawnSync } from "node:child_process"
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { basename, join } from "node:path"
import { promisify } from "node:util"
import { sha256 } from "viem"
import { expect, it } from "vitest"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { hasRust } from "../../support/rust.ts"

const hasMicromamba = spawnSync("micromamba", ["--version"]).status === 0
if (!hasMicromamba) console.warn("The programs of examples/sp1 are not built, because this machine has no micromamba.")

const programsBuiltIn = async (folder) => {
  const isSource = (path) => !["build", "target"].includes(basename(path))
  cpSync(join(packageRoot, "examples/sp1"), join(folder, "sp1"), { recursive: true, filter: isSource })
  await promisify(execFile)(join(folder, "sp1/build.sh"), ["programs"], { env: { ...process.env, SP1_BUILD: join(folder, "out") } })
  return Object.fromEntries(globSync(join(folder, "out/bin/*.elf")).map((file) => [basename(file), sha256(readFileSync(file))]))
}

it.skipIf(!hasRust || !hasMicromamba)("builds in two folders give the same programs", { timeout: 3_600_000 }, async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-programs-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const first = await programsBuiltIn(join(folder, "first"))
  expect(Object.keys(first)).toContain("evm.elf")
  expect(await programsBuiltIn(join(folder, "some/other"))).toEqual(first)
})
