// @module-tag realtime
/**
 * When npm's scripts build the package. A stand-in for the build says that it ran; `test/e2e/install` runs the real
 * one.
 */
import { assert, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { onTestFinished } from "vitest"
import { packageRoot } from "../../../src/platform/process/Folders.ts"

it.each([
  ["npm ci in a checkout", { event: "prepare" }, 0, /^$/],
  ["npm ci --omit=dev in a checkout", { event: "prepare", tools: [] }, 0, /^$/],
  ["npm pack", { event: "prepack" }, 0, /^built\n$/],
  ["an install from git", { event: "prepare", project: tmpdir() }, 0, /^built\n$/],
  ["a global link to a checkout", { event: "prepare", global: "true" }, 0, /^built\n$/],
  ["npm pack before npm ci", { event: "prepack", tools: [] }, 1, /Run `npm ci` in /],
  ["a global install from git", { event: "prepare", global: "true", tools: [] }, 1, /npm ci && npm pack/]
])("%s", (_, { event, global = "", project, tools = ["typescript", "vite"] }, code, output) => {
  const root = mkdtempSync(join(tmpdir(), "lignum-prepare-"))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const file of ["package.json", "packaging/prepare.ts"]) cpSync(join(packageRoot, file), join(root, file))
  writeFileSync(join(root, "packaging", "build.ts"), `console.log("built")`)
  for (const tool of tools) mkdirSync(join(root, "node_modules", tool), { recursive: true })
  const env = { npm_lifecycle_event: event, npm_config_global: global, npm_config_local_prefix: project ?? root }
  const { status, stderr, stdout } = spawnSync(process.execPath, ["packaging/prepare.ts"], {
    cwd: root,
    env,
    encoding: "utf8"
  })
  assert.strictEqual(status, code)
  assert.match(stdout + stderr, output)
})
