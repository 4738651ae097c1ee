import { spawnSync } from "node:child_process"
import { join } from "node:path"
import { expect } from "vitest"
import { buildFolder, packageRoot } from "../../../src/platform/process/Folders.ts"

/** Runs one file of Rust tests in `examples/sp1`, and returns how many have passed. Fails if one fails. */
export const cargoTest = (crate, file, env = {}) => {
  const { status, stderr, stdout } = spawnSync("cargo", ["test", "--locked", "--package", crate, "--test", file], {
    cwd: join(packageRoot, "examples/sp1"),
    env: { ...process.env, CARGO_TARGET_DIR: join(buildFolder, "sp1/native"), ...env },
    encoding: "utf8"
  })
  expect(status, stdout + stderr).toBe(0)
  return Number(/(\d+) passed; 0 failed/.exec(stdout)[1])
}
