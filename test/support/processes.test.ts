// @module-tag realtime
/** On Linux, its own `ps` stands in for that of macOS. */
import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { expect, it, vi } from "vitest"
import { childrenOf, commandOf, isRunning } from "./processes.ts"

const hasPs = spawnSync("ps", ["-p", String(process.pid)]).status === 0

it.for([...new Set([process.platform, "darwin"])])("sees a child as on %s", async (platform, test) => {
  test.skip(platform !== "linux" && !hasPs, "ps is not installed, so the way to find processes on macOS is not tested")
  const child = spawn(process.execPath, ["-e", "console.log(); process.stdin.resume()"], { env: { MARK: "seen" } })
  test.onTestFinished(() => void child.kill())
  await once(child.stdout, "data")
  const pretence = vi.spyOn(process, "platform", "get").mockReturnValue(platform)
  test.onTestFinished(() => pretence.mockRestore())
  expect(childrenOf(process.pid).map(({ pid }) => pid)).toContain(child.pid)
  expect(commandOf(child.pid)).toMatch(/resume.*MARK=seen/)
  expect(isRunning(child.pid)).toBe(true)
  child.stdin.end()
  await once(child, "exit")
  expect(isRunning(child.pid)).toBe(false)
})
