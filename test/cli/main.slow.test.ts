// @module-tag realtime
/** What the command says on machines that it does not run on. */
import { assert, describe, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { mkdtempSync, readdirSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { packageRoot } from "../../src/platform/process/Folders.ts"

/** Runs lignum in a process that takes itself for another machine. A Node that this process starts does not pretend. */
const pretending = (properties, ...words) => {
  const pretence = `process.execArgv = []
    for (const [name, value] of Object.entries(${
      JSON.stringify(properties)
    })) Object.defineProperty(process, name, { value })`
  const args = [
    "--import",
    `data:text/javascript,${encodeURIComponent(pretence)}`,
    join(packageRoot, "src", "main.ts"),
    ...words
  ]
  return spawnSync(process.execPath, args, { encoding: "utf8" })
}

const versions = { ...process.versions, node: "26.0.0" }

describe("lignum on another machine", () => {
  it("names the platforms that it runs on", () => {
    const { status, stderr } = pretending({ platform: "win32" }, "--version")
    assert.strictEqual(status, 2)
    assert.match(stderr, /^lignum runs on Linux and macOS, and this is win32/)
  })

  it("restarts with the Node that came with it", () => {
    const { status, stderr, stdout } = pretending({ versions, execPath: "/usr/bin/node" }, "--version")
    assert.deepStrictEqual([status, stderr], [0, ""])
    assert.match(stdout, /^lignum v\d+\.\d+\.\d+/)
  })
})

it("writes no compiled code into the working directory if NODE_COMPILE_CACHE is empty", ({ onTestFinished }) => {
  const cwd = mkdtempSync(join(tmpdir(), "lignum-cwd-"))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const { status } = spawnSync(process.execPath, [join(packageRoot, "src", "main.ts"), "--version"], {
    cwd,
    env: { ...process.env, NODE_COMPILE_CACHE: "" }
  })
  assert.deepStrictEqual([status, readdirSync(cwd)], [0, []])
})
