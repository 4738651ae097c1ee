// @module-tag realtime
/** The parts of the GPU path that need no build of SP1. */
import { execFileSync } from "node:child_process"
import { mkdirSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { buildFolder, packageRoot } from "../../../src/platform/process/Folders.ts"
import { hasRust } from "../../support/rust.ts"
import { cargoTest } from "./cargoTest.ts"

/** Runs the tests of a module without dependencies. */
const testModule = (name) => {
  const program = join(buildFolder, `card-${name}`)
  mkdirSync(buildFolder, { recursive: true })
  execFileSync("rustc", ["--edition=2024", "--test", `examples/sp1/prover/src/gpu/${name}.rs`, "-o", program], {
    cwd: packageRoot
  })
  return execFileSync(program, { encoding: "utf8" })
}

describe.skipIf(!hasRust)("lignum-sp1", () => {
  it("counts failures by card and by kind of proof", () => {
    expect(testModule("health")).toContain("3 passed; 0 failed")
  })

  it("uses only the cards whose servers fit into the host's memory", () => {
    expect(testModule("budget")).toContain("2 passed; 0 failed")
  })

  it("notices a hung server, ends a crashed one's executor, and leaves another program's socket alone", () => {
    expect(cargoTest("processes", "server")).toBe(3)
  })
})
