/**
 * The processes of a run, by name, in a folder of their own. None outlives this process. Linux only.
 */
import { Effect } from "effect"
import { type ChildProcess, execFile, spawn } from "node:child_process"
import { once } from "node:events"
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { promisify } from "node:util"
import { buildFolder, packageRoot } from "../../src/platform/process/Folders.ts"
import * as Waiting from "../../test/support/until.ts"

type Words = ReadonlyArray<string | number>

/** A command of lignum. No word of the line has a space. */
export const lignum = (line: string): Words => [process.execPath, join(packageRoot, "src/main.ts"), ...line.split(" ")]

/** Waits for an answer that is not falsy. The limit is only for a run that hangs. */
export const until = <A>(what: string, ask: () => Promise<A>, seconds = 240): Promise<NonNullable<A>> =>
  Effect.runPromise(Waiting.until(what, ask, { every: 300, within: 1_000 * seconds })) as Promise<NonNullable<A>>

const environment = (): NodeJS.ProcessEnv => ({ ...process.env, NODE_COMPILE_CACHE: join(buildFolder, "node") })

export class Programs {
  readonly folder = mkdtempSync(join(tmpdir(), "lignum-chain-"))
  readonly #running = new Map<string, ChildProcess>()

  at(name: string): string {
    return join(this.folder, name)
  }

  read(name: string): string {
    return readFileSync(this.at(name), "utf8")
  }

  write(name: string, content: string | object): void {
    mkdirSync(dirname(this.at(name)), { recursive: true })
    writeFileSync(this.at(name), typeof content === "string" ? content : JSON.stringify(content), { mode: 0o600 })
  }

  /** Runs a command to its end, and returns its output. */
  async run([program, ...words]: Words): Promise<string> {
    return (await promisify(execFile)(String(program), words.map(String), { cwd: this.folder, env: environment() }))
      .stdout.trim()
  }

  /** Starts a server, whose output goes to NAME.log. */
  start(name: string, command: Words, variables: NodeJS.ProcessEnv = {}): void {
    const log = openSync(this.at(`${name}.log`), "a")
    const words = ["--pdeathsig", "KILL", ...command.map(String)]
    this.#running.set(
      name,
      spawn("setpriv", words, {
        cwd: this.folder,
        env: { ...environment(), ...variables },
        stdio: ["ignore", log, log]
      })
    )
    closeSync(log)
  }

  /** The id of a server's process, or undefined if that has ended. */
  pidOf(name: string): number | undefined {
    const child = this.#running.get(name)
    return child?.exitCode === null && child.signalCode === null ? child.pid : undefined
  }

  /** Kills these servers, or all. */
  async kill(...names: ReadonlyArray<string>): Promise<void> {
    const chosen = [...this.#running].filter(([name]) => names.length === 0 || names.includes(name))
    await Promise.all(chosen.flatMap(([, child]) => child.kill("SIGKILL") ? [once(child, "exit")] : []))
  }
}
