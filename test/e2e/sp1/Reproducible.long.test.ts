import { execFile } from "node:child_process"
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { basename, join } from "node:path"
import { promisify } from "node:util"
import { sha256 } from "viem"
import { expect, it } from "vitest"
import { buildFolder, packageRoot } from "../../../src/platform/process/Folders.ts"
import { canBuildSp1 } from "../../support/rust.ts"

const programsOf = async (sources, out) => {
  await promisify(execFile)(join(sources, "build.sh"), ["programs"], { env: { ...process.env, SP1_BUILD: out } })
  return Object.fromEntries(
    readdirSync(join(sources, "programs")).map((name) => [name, sha256(readFileSync(join(out, `bin/${name}.elf`)))])
  )
}

it.skipIf(!canBuildSp1())(
  "builds in two folders give the same programs",
  { timeout: 3_600_000 },
  async ({ onTestFinished }) => {
    const folder = mkdtempSync(join(tmpdir(), "lignum-programs-"))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const sources = join(packageRoot, "examples/sp1")
    const copy = join(folder, "some/other")
    cpSync(sources, copy, { recursive: true, filter: (path) => !["build", "target"].includes(basename(path)) })
    const first = await programsOf(sources, join(buildFolder, "sp1"))
    expect(first).toHaveProperty("evm")
    expect(await programsOf(copy, join(folder, "out"))).toEqual(first)
  }
)
