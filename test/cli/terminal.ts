/** Runs a command in a pseudo-terminal. */
import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { join } from "node:path"
import { expect, onTestFinished } from "vitest"
import { packageRoot } from "../../src/platform/process/Folders.ts"

export const hasScript = spawnSync("script", ["--version"]).status === 0

/** Types each answer once its question shows. Returns the exit code. */
export const inTerminal = async (words: string, answers: Readonly<Record<string, string>>): Promise<number> => {
  const command = `stty cols 200; exec "${process.execPath}" "${join(packageRoot, "src", "main.ts")}" ${words}`
  const child = spawn("script", ["-qec", command, "/dev/null"], { env: { ...process.env, TERM: "xterm" } })
  onTestFinished(() => void child.kill())
  const open = Object.entries(answers)
  let shown = ""
  child.stdout.on("data", (chunk) => {
    shown += chunk
    if (open.length > 0 && shown.includes(open[0][0])) child.stdin.write(open.shift()[1])
  })
  const [code] = await once(child, "close")
  expect(open, shown).toEqual([])
  return code
}
