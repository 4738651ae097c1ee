// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { fileURLToPath } from "node:url"

/**
 * Runs a program that sends itself signals. Returns its exit code: 130 if it ended at the second signal, and 0 if it
 * went on.
 */
const run = (program: string): number | null =>
  spawnSync(process.execPath, [
    "--no-warnings",
    "--input-type=module",
    "--eval",
    `
    import { Effect } from "effect"
    import { setTimeout as sleep } from "node:timers/promises"
    import { endAtSecondSignal } from "./src/cli/support/signals.ts"
    const interrupt = () => process.kill(process.pid, "SIGINT")
    const work = (ms) => { for (const end = performance.now() + ms; performance.now() < end;); }
    ${program}
  `
  ], { cwd: fileURLToPath(new URL("../..", import.meta.url)), stdio: "ignore" }).status

describe("the second signal to stop", () => {
  it("ends the process at once", () => {
    assert.strictEqual(
      run(`
      Effect.runSync(endAtSecondSignal(130, interrupt))
      interrupt()
      await sleep(10_000)
    `),
      130
    )
  })

  it("is taken for npm's copy of the first if it comes right after it, even if the process reads it late", () => {
    assert.strictEqual(
      run(`
      Effect.runSync(endAtSecondSignal(130, () => {}))
      process.once("SIGINT", () => { interrupt(); work(600) })
      interrupt()
      await sleep(1_000)
    `),
      0
    )
  })
})
