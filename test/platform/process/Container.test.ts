// @module-tag realtime
/** The settings of a container, made with Linux's namespaces. */
import { assert, describe, it } from "@effect/vitest"
import { execFileSync, spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { childrenOf } from "../../support/processes.ts"

/** Node's arguments for a script that may import the sources. */
const script = (code: string) => [process.execPath, "--no-warnings", "--input-type=module", "--eval", code]

const mayUnshare = (flags: ReadonlyArray<string>) => spawnSync("unshare", [...flags, "true"]).status === 0

const nameless = ["--user", "--map-user=1000650000", "--map-group=0"]

describe.runIf(mayUnshare(nameless))("a user without a name and a home (needs the right to make namespaces)", () => {
  it("takes the machine's locks, and reserves memory", ({ onTestFinished }) => {
    const folder = mkdtempSync(join(tmpdir(), "lignum-nameless-"))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const code = `
      import { Effect } from "effect"
      import { readdirSync } from "node:fs"
      import { homeFolder } from "./src/platform/process/Folders.ts"
      import { reserveMemory } from "./src/platform/process/MachineMemory.ts"
      await Effect.runPromise(Effect.scoped(reserveMemory({ mebibytes: 1, urgent: true, onBusy: Effect.void })))
      console.log(JSON.stringify([homeFolder(), readdirSync(process.env.TMPDIR)]))`
    const options = { cwd: packageRoot, env: { PATH: process.env.PATH, TMPDIR: folder }, encoding: "utf8" } as const
    const [home, files] = JSON.parse(execFileSync("unshare", [...nameless, ...script(code)], options))
    assert.strictEqual(home, "/")
    assert.includeMembers(files, ["lignum-1000650000-memory", "lignum-1000650000-memory.lock"])
  })
})

const asFirst = ["--user", "--map-root-user", "--pid", "--fork", "--kill-child"]

describe.runIf(mayUnshare(asFirst))("process 1 (needs the right to make namespaces)", () => {
  it.for(["SIGTERM", "SIGINT"])("leaves no zombie, and passes on input, %s and the exit code", async (signal, test) => {
    const program = [process.execPath, join(import.meta.dirname, "leaveOrphans.ts"), "one $argument"]
    const child = spawn("unshare", [...asFirst, ...program], { stdio: ["pipe", "pipe", "inherit"] })
    test.onTestFinished(() => void child.kill("SIGKILL"))
    child.stdin.end("text")
    const [said] = await once(child.stdout, "data")
    assert.deepStrictEqual(JSON.parse(said), { zombies: 0, input: "text", args: ["one $argument"] })
    process.kill(childrenOf(child.pid)[0].pid, signal)
    assert.deepStrictEqual(await once(child, "exit"), [7, null])
  })
})
