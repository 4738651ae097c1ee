// @module-tag realtime
/** The module has no dependencies, so rustc tests it without a build of SP1. */
import { execFileSync } from "node:child_process"
import { mkdirSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { buildFolder, packageRoot } from "../../../src/platform/process/Folders.ts"
import { hasRust } from "../../support/rust.ts"

it.skipIf(!hasRust)("lignum-sp1 counts failures by card and by kind of proof", () => {
  const program = join(buildFolder, "card-health")
  mkdirSync(buildFolder, { recursive: true })
  execFileSync("rustc", ["--edition=2024", "--test", "examples/sp1/prover/src/gpu/health.rs", "-o", program], {
    cwd: packageRoot
  })
  expect(execFileSync(program, { encoding: "utf8" })).toContain("2 passed; 0 failed")
})
