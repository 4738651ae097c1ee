/** Runs the `lignum` command, in a process group of its own as a person would, or in this process. */
import { Context, Effect } from "effect"
import { spawn } from "node:child_process"
import { existsSync } from "node:fs"
import { setTimeout } from "node:timers/promises"
import { fileURLToPath } from "node:url"
import { vi } from "vitest"
import { exitCode, runCommandLine } from "../../src/cli/support/commandLine.ts"
import { childrenOf } from "../support/processes.ts"
import { bundledMain } from "../support/command.ts"

const root = fileURLToPath(new URL("../..", import.meta.url))

export interface Ended {
  /** `null` when it was killed. */
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

export interface Running {
  readonly ended: Promise<Ended>
  /** Kills the command and everything that it started, without a warning. */
  readonly killAll: () => void
  /** Freezes everything that the command has started. Returns a function that kills those processes. */
  readonly freezeChildren: () => () => void
  /**
   * Asks it to stop, as Ctrl-C under npm does: the terminal tells all of its group, and npm tells the command once
   * more.
   */
  readonly interrupt: () => void
  /** What it has written to stderr so far. */
  readonly seen: () => string
}

/** Processes that a process has started, and those that they have: some are in groups of their own. */
export const descendants = (pid: number): ReadonlyArray<number> => {
  const children = childrenOf(pid).map((child) => child.pid)
  return [...children, ...children.flatMap(descendants)]
}

/**
 * Starts `lignum` with these arguments.
 *
 * @param uid of the user that it runs as; this process's own by default
 */
export const lignum = (
  args: ReadonlyArray<string>,
  env: Record<string, string> = {},
  uid?: number,
  main = bundledMain()
): Running => {
  const child = spawn(process.execPath, [main, ...args], {
    cwd: root,
    detached: true,
    env: { ...process.env, ...env },
    ...(uid === undefined ? {} : { uid, gid: uid }),
    stdio: ["ignore", "pipe", "pipe"]
  })
  let stdout = ""
  let stderr = ""
  child.stdout.on("data", (chunk: Buffer) => (stdout += chunk.toString()))
  child.stderr.on("data", (chunk: Buffer) => (stderr += chunk.toString()))
  const signal = (name: NodeJS.Signals, pid: number) => {
    try {
      process.kill(pid, name)
    } catch {
      // It has ended by itself.
    }
  }
  return {
    ended: new Promise((resolve) => child.once("close", (code) => resolve({ code, stdout, stderr }))),
    killAll: () => {
      for (const pid of [child.pid!, ...descendants(child.pid!)]) signal("SIGKILL", pid)
    },
    freezeChildren: () => {
      const frozen = descendants(child.pid!)
      for (const pid of frozen) signal("SIGSTOP", pid)
      return () => frozen.forEach((pid) => signal("SIGKILL", pid))
    },
    interrupt: () => {
      signal("SIGINT", -child.pid!)
      signal("SIGINT", child.pid!)
    },
    seen: () => stderr
  }
}

/** Waits for something that needs a running command. Fails with the command's log if the command ends first. */
export const whileRunning = <A>({ ended }: Running, awaited: Promise<A>): Promise<A> =>
  Promise.race([
    awaited,
    ended.then(({ code, stderr }) => Promise.reject(new Error(`lignum ended early, with ${code}: ${stderr}`)))
  ])

/** Waits until a running command has written a file. */
export const writtenBy = async (command: Running, file: string): Promise<void> => {
  while (!existsSync(file)) await whileRunning(command, setTimeout(100))
}

/** Waits until a running command has logged a line. */
export const loggedBy = async (command: Running, line: RegExp): Promise<void> => {
  while (!line.test(command.seen())) await whileRunning(command, setTimeout(100))
}

/** The JSON object that a `--json` command prints as its last line. */
export const lastLine = ({ stderr, stdout }: Ended): unknown => {
  const line = stdout.trimEnd().split("\n").at(-1)
  if (line === undefined || line === "") throw new Error(`nothing was printed; stderr: ${stderr}`)
  return JSON.parse(line)
}

const stopSignals = ["SIGINT", "SIGTERM"] as const

interface Here {
  /** References that the command reads, and that a command line cannot set. */
  readonly settings?: Context.Context<never> | undefined
  /** Stops the command once this holds for what it has written to stderr. */
  readonly until?: (stderr: string) => boolean
}

/** Runs a command in this process, which spares loading all of lignum once more: for what is refused, mostly. */
export const lignumHere = async (
  args: ReadonlyArray<string>,
  { settings = Context.empty(), until = () => false }: Here = {}
): Promise<Ended> => {
  const written = { stdout: "", stderr: "" }
  const stopping = new AbortController()
  const keep = (name: keyof typeof written) => (chunk: unknown) => {
    written[name] += String(chunk)
    if (until(written.stderr)) stopping.abort()
    return true
  }
  const spies = [
    vi.spyOn(console, "log").mockImplementation((line) => void keep("stdout")(`${line}\n`)),
    vi.spyOn(console, "error").mockImplementation((line) => void keep("stderr")(`${line}\n`)),
    vi.spyOn(process.stdout, "write").mockImplementation(keep("stdout")),
    vi.spyOn(process.stderr, "write").mockImplementation(keep("stderr"))
  ]
  const listening = stopSignals.map((name) => process.listeners(name))
  try {
    return {
      code: exitCode(await Effect.runPromiseExit(Effect.provideContext(runCommandLine(args), settings), stopping)),
      ...written
    }
  } finally {
    for (const spy of spies) spy.mockRestore()
    for (const [i, name] of stopSignals.entries()) {
      for (const added of process.listeners(name).filter((each) => !listening[i]!.includes(each)))
        process.off(name, added)
    }
  }
}
