// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Fiber } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { isAbsolute } from "node:path"
import { fileURLToPath } from "node:url"
import { findProgram, runProgram } from "../../../src/platform/process/RunProgram.ts"
import { isRunning } from "../../support/processes.ts"

const shell = (script: string, ...args: ReadonlyArray<string>) => ["sh", "-c", script, "sh", ...args] as const

/**
 * A shell script that prints its process id and that of a process which it starts. Both ignore the signals that ask
 * them to end.
 */
const family = "trap '' HUP INT TERM; sleep 1000 & echo $$ $! >&2; wait"

/** Waits until processes are gone, whose parent may be told a moment later. */
const gone = (pids: ReadonlyArray<number>) =>
  Effect.gen(function*() {
    while (pids.some(isRunning)) yield* Effect.sleep("10 millis")
  })

describe("a program", () => {
  it.live("gets its input, and gives its output, exit code and last words", () =>
    Effect.gen(function*() {
      const lines: Array<string> = []
      const result = yield* runProgram(shell("cat; echo one >&2; echo two >&2; exit 3"), {
        input: "a request",
        onLine: (line) => Effect.sync(() => lines.push(line))
      })
      assert.deepStrictEqual(result, { exitCode: 3, output: "a request", lastWords: "one\ntwo" })
      assert.deepStrictEqual(lines, ["one", "two"])
    }))

  it.live("need not read its input, and may leave processes behind, which end with it", () =>
    Effect.gen(function*() {
      const { lastWords } = yield* runProgram(shell("sleep 1000 & echo $! >&2"), { input: "x".repeat(1_000_000) })
      yield* gone([Number(lastWords)])
    }))

  it.live("gives its result although a process that left its group keeps its output open", () =>
    Effect.gen(function*() {
      const leave = `const child = child_process.spawn("sleep", ["1000"], { detached: true, stdio: [0, 2, 2] })
        console.log(String(child.pid))
        child.unref()`
      const { output } = yield* runProgram([process.execPath, "-e", leave])
      // The id 0 would kill the test run's own process group.
      assert.isAbove(Number(output), 0)
      assert.isTrue(process.kill(Number(output), "SIGKILL"))
    }))

  it.live("is killed if it writes without end", () =>
    Effect.gen(function*() {
      assert.match((yield* Effect.flip(runProgram(["yes"]))).reason, /more than 1048576 characters/)
      const lines: Array<string> = []
      const { lastWords } = yield* runProgram(
        shell("yes no newline | tr '\\n' ' ' | head -c 300000 >&2; yes | head -n 5000 >&2"),
        {
          onLine: (line) => Effect.sync(() => lines.push(line))
        }
      )
      assert.isAtMost(lastWords.length, 2_000)
      assert.strictEqual(lines.length, 1_001)
      assert.isAtMost(lines[0]!.length, 400)
    }))

  it.live("OC-4: ends with all its processes when it is interrupted", () =>
    Effect.gen(function*() {
      const told = yield* Deferred.make<string>()
      const fiber = yield* Effect.forkChild(
        runProgram(shell(family), { onLine: (line) => Deferred.succeed(told, line) })
      )
      const pids = (yield* Deferred.await(told)).split(" ").map(Number)
      assert.isTrue(pids.every(isRunning))
      yield* Fiber.interrupt(fiber)
      yield* gone(pids)
    }))

  it.live("ends with all its processes when this process is killed", () =>
    Effect.gen(function*() {
      const host = spawn(process.execPath, [
        "--no-warnings",
        fileURLToPath(new URL("runFamily.ts", import.meta.url)),
        family
      ], {
        stdio: ["ignore", "pipe", "inherit"]
      })
      const [line] = (yield* Effect.promise(() => once(host.stdout, "data"))) as [Buffer]
      const pids = String(line).trim().split(" ").map(Number)
      assert.isTrue(pids.every(isRunning))
      host.kill("SIGKILL")
      yield* gone(pids)
    }))

  it.live("is found by its path or on PATH", () =>
    Effect.gen(function*() {
      assert.isTrue(isAbsolute((yield* findProgram("sh"))!))
      assert.isUndefined(yield* findProgram("no-such-program-anywhere"))
      assert.isUndefined(yield* findProgram("./sh"))
      assert.isUndefined(yield* findProgram("/bin"), "a folder")
      assert.strictEqual(yield* findProgram("./sh", "/bin"), "/bin/sh")
    }))
})
