/** Runs the forge tests of this folder, which have a profile of their own in `foundry.toml`. */
import { execFile } from "node:child_process"
import { globSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { expect, it } from "vitest"
import { packageRoot } from "../../../src/platform/process/Folders.ts"

const forge = (...words) =>
  promisify(execFile)(join(packageRoot, "node_modules/.bin/forge"), words, {
    cwd: packageRoot,
    env: { ...process.env, FOUNDRY_PROFILE: "ether-bridge" }
  })
    .catch(({ stderr, stdout }) => Promise.reject(new Error(stdout + stderr)))

it("the ether bridge's contracts are formatted, and pass their tests and invariants", async () => {
  await forge("fmt", "--check", ...globSync("{examples,test/e2e}/ether-bridge/*.sol", { cwd: packageRoot }))
  expect((await forge("test")).stdout).toMatch(/\b[1-9]\d+ tests passed, 0 failed, 0 skipped/)
})
