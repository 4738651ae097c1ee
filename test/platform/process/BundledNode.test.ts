// @module-tag realtime
/** A process that has restarted itself behaves like one process. */
import { assert, describe, it } from "@effect/vitest"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { onTestFinished } from "vitest"

const source = JSON.stringify(new URL("../../../src/platform/process/BundledNode.ts", import.meta.url))

/** Starts a parent whose child runs `code`. `ended` waits for both, because they share their output. */
const restarted = (code, { args = [], flags = [], node = process.execPath } = {}) => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-restart-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, "child.mjs"), `import { endWithParent } from ${source}\nendWithParent()\n${code}`)
  writeFileSync(
    join(folder, "parent.mjs"),
    `import { restartWith } from ${source}
restartWith(${JSON.stringify(node)}, new URL("child.mjs", import.meta.url), ({ code }) => console.log(code))`
  )
  const parent = spawn(process.execPath, [...flags, join(folder, "parent.mjs"), ...args], {
    stdio: ["pipe", "pipe", "inherit"]
  })
  let output = ""
  parent.stdout.on("data", (chunk) => output += chunk)
  const ended = once(parent, "close").then(([code, signal]) => ({ code, signal, output }))
  return { parent, ready: once(parent.stdout, "data"), ended }
}

const waiting = `setTimeout(() => console.log("left alone"), 60_000); console.log("ready")`

describe("a restart with another Node", () => {
  it("passes on Node's own flags", async () => {
    const { ended } = restarted("console.log(typeof gc)", { flags: ["--expose-gc"] })
    assert.strictEqual((await ended).output, "function\n")
  })

  it("passes on arguments, input and the exit code", async () => {
    const code = `process.stdin.on("data", (text) => console.log(process.argv.slice(2).join("|"), String(text)))
process.exitCode = 3`
    const { ended, parent } = restarted(code, { args: ["a b", "--c"] })
    parent.stdin.end("typed")
    assert.deepStrictEqual(await ended, { code: 3, signal: null, output: "a b|--c typed\n" })
  })

  it.each(["SIGINT", "SIGTERM"])("lets the program handle %s", async (signal) => {
    const { ended, parent, ready } = restarted(`process.on("${signal}", () => process.exit(7)); ${waiting}`)
    await ready
    parent.kill(signal)
    assert.deepStrictEqual(await ended, { code: 7, signal: null, output: "ready\n" })
  })

  it.each(["SIGHUP", "SIGKILL"])("ends both processes by %s", async (signal) => {
    const { ended, parent, ready } = restarted(waiting)
    await ready
    parent.kill(signal)
    assert.deepStrictEqual(await ended, { code: null, signal, output: "ready\n" })
  })

  it("ends by the signal that killed the program", async () => {
    const { ended } = restarted(`console.log("ready"); process.kill(process.pid, "SIGKILL")`)
    assert.strictEqual((await ended).signal, "SIGKILL")
  })

  it("reports a Node that does not start", async () => {
    const { ended } = restarted("", { node: join(tmpdir(), "lignum-no-such-node") })
    assert.strictEqual((await ended).output, "ENOENT\n")
  })
})
