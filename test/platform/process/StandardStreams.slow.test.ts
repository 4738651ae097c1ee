// @module-tag realtime
/** Real processes whose standard output or standard error fails. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { onTestFinished } from "vitest"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { inFolder } from "../../cli/nodeProcess.ts"
import { hasPython } from "../../support/python.ts"
import { until } from "../../support/until.ts"

const hasFullDisk = existsSync("/dev/full")
const main = join(packageRoot, "src", "main.ts")

const temporary = (name: string) => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-streams-"))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return join(folder, name)
}

const waitFor = (what, question) =>
  Effect.runPromise(until(what, question, { every: "20 millis", within: "90 seconds" }))

const start = (program: string, args: ReadonlyArray<string>) => {
  const child = spawn(program, args)
  onTestFinished(() => void child.kill("SIGKILL"))
  return { child, ended: once(child, "exit") }
}

/** Starts `chatter.ts`, after a command that runs it. */
const chatter = (kind: string, [program, ...before] = ["env"]) => {
  const file = temporary("count")
  const count = () => existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : { lines: 0 }
  const goesOn = async (more: number) => {
    const { lines } = count()
    await waitFor("it logs on", () => count().lines > lines + more)
  }
  return {
    ...start(program, [...before, process.execPath, join(import.meta.dirname, "chatter.ts"), file, kind]),
    count,
    goesOn
  }
}

/** Runs a program in a terminal that nobody reads. Closes the terminal at a line of input, and prints the exit code. */
const terminal = `
import os, pty, sys
pid, screen = pty.fork()
if pid == 0: os.execv(sys.argv[1], sys.argv[1:])
sys.stdin.readline()
os.close(screen)
print("closed", flush=True)
print(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
`

describe("a lasting program", () => {
  it.each(["text", "json", "library"])(
    "goes on while the reader of its %s log stops reading, and after it has left",
    async (kind) => {
      const { child, count, ended, goesOn } = chatter(kind)
      await goesOn(100)
      assert.isBelow(count().waiting, 1_200_000)
      if (kind !== "library") {
        let text = ""
        child[kind === "json" ? "stdout" : "stderr"].on("data", (chunk) => text += chunk)
        await waitFor("the log names its gap", () => /WARN.*the log has lost \d+ lines/.test(text))
      }
      for (const pipe of [child.stdout, child.stderr]) pipe.destroy()
      child.kill("SIGHUP")
      await goesOn(20)
      child.kill("SIGTERM")
      assert.deepStrictEqual(await ended, [0, null])
    }
  )

  it.skipIf(!hasPython)("goes on while its terminal stands still, and after it has closed", async () => {
    const { child, count, goesOn } = chatter("text", ["python3", "-c", terminal])
    let said = ""
    child.stdout.on("data", (chunk) => said += chunk)
    await waitFor("it has started", () => count().lines > 0)
    const { pid } = count()
    onTestFinished(() => void (said === "closed\n0\n" || process.kill(pid, "SIGKILL")))
    await goesOn(100)
    child.stdin.write("\n")
    await waitFor("the terminal is closed", () => said !== "")
    await goesOn(20)
    process.kill(pid, "SIGTERM")
    await once(child, "close")
    assert.strictEqual(said, "closed\n0\n")
  })

  it.skipIf(!hasFullDisk)(
    "runs as a node without its log, its working directory, its temporary folder and systemd",
    () =>
      inFolder(async (folder, config) => {
        const script = `mkdir "$0" && cd "$0" && TMPDIR=/dev/null/none NOTIFY_SOCKET="$0/none" exec "$@" > /dev/full`
        const { child, ended } = start("sh", [
          "-c",
          script,
          join(folder, "work"),
          process.execPath,
          main,
          "node",
          "--config",
          config,
          "--json"
        ])
        let said = ""
        child.stderr.on("data", (chunk) => said += chunk)
        await waitFor("it has read its configuration", () => existsSync(join(folder, "data")))
        rmSync(join(folder, "work"), { recursive: true })
        await waitFor("it runs", () => child.exitCode !== null || existsSync(join(folder, "data", "rpc.json")))
        await waitFor("it has failed to log", () => said !== "")
        assert.match(
          said,
          /^lignum: cannot write to standard output, and goes on without it: its disk is full.*\n$/,
          said
        )
        child.kill("SIGHUP")
        const answer = await fetch(new URL("/livez", readFileSync(join(folder, "data", "api.url"), "utf8")))
        assert.strictEqual(answer.status, 200)
        child.kill("SIGTERM")
        assert.deepStrictEqual(await ended, [0, null])
      })
  )
})

describe("a command that ends by itself", () => {
  const run = (script: string, file = "") => {
    const { status, stderr } = spawnSync("bash", ["-c", script, file, process.execPath, main, "--help"], {
      encoding: "utf8"
    })
    return { status, stderr }
  }

  it("ends quietly when its reader has left", () => {
    assert.deepStrictEqual(run(`set -o pipefail; "$@" | true`), { status: 0, stderr: "" })
  })

  it("fails when its file takes only a part of its output", () => {
    const { status, stderr } = run(`ulimit -f 1; NODE_DISABLE_COMPILE_CACHE=1 "$@" > "$0"`, temporary("help.txt"))
    assert.strictEqual(status, 2)
    assert.match(stderr, /^lignum: cannot write to standard output, so the output is incomplete: /)
  })
})
