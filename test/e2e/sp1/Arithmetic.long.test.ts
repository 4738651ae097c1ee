import { join } from "node:path"
import { expect, it } from "vitest"
import { buildFolder } from "../../../src/platform/process/Folders.ts"
import { hasRust } from "../../support/rust.ts"
import { cargoTest } from "./cargoTest.ts"

it.skipIf(!hasRust)("the assembly of prover/bn254 computes what the crate ff does", () => {
  // As in build.sh. Without the flag, the crate leaves its assembly out.
  const env = { CARGO_TARGET_DIR: join(buildFolder, "sp1/bn254"), RUSTFLAGS: "-C target-cpu=native" }
  expect(cargoTest("p3-bn254-fr", "arithmetic", env)).toBe(2)
})
