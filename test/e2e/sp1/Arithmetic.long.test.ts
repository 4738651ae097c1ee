import { execFileSync } from "node:child_process"
import { join } from "node:path"
import { expect, it } from "vitest"
import { buildFolder, packageRoot } from "../../../src/platform/process/Folders.ts"
import { hasRust } from "../../support/rust.ts"

it.skipIf(!hasRust)("the assembly of prover/bn254 computes what the crate ff does", () => {
  const output = execFileSync("cargo", ["test", "--locked", "--quiet", "--package", "p3-bn254-fr", "--test", "arithmetic"], {
    cwd: join(packageRoot, "examples/sp1"),
    // As in build.sh. Without the flag, the crate leaves its assembly out.
    env: { ...process.env, CARGO_TARGET_DIR: join(buildFolder, "sp1/bn254"), RUSTFLAGS: "-C target-cpu=native" },
    encoding: "utf8"
  })
  expect(output).toMatch(/2 passed; 0 failed/)
})
