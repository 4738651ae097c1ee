/**
 * A process of `lignum node`, with its log and what it takes of the machine. Linux only.
 */
import { Effect, Option, Schema, type Scope } from "effect"
import { type ChildProcess, spawn } from "node:child_process"
import { appendFileSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { createInterface } from "node:readline"
import { LogLine } from "../../src/cli/support/log.ts"
import { buildFolder } from "../../src/platform/process/Folders.ts"

export interface ProcessOptions {
  readonly name: string
  /** A checkout's `src/main.ts`, or a program that takes the same arguments. */
  readonly main: string
  /** Flags of `lignum node`. */
  readonly flags: ReadonlyArray<string>
  /** Further environment variables. */
  readonly variables?: NodeJS.ProcessEnv
  /** What is put before the command. */
  readonly prefix?: ReadonlyArray<string> | undefined
  /** The file that gets all output. */
  readonly logFile: string
  /** Flags of Node itself, such as `--cpu-prof`. */
  readonly nodeFlags: ReadonlyArray<string>
}

export interface NodeProcess {
  readonly pid: number
  /** The log so far. Other output counts as errors. */
  readonly log: ReadonlyArray<LogLine>
  readonly hasEnded: () => boolean
  /** Seconds of CPU that this process has used, without the commands that it started. */
  readonly cpuSeconds: Effect.Effect<number>
  /** The most memory that this process has had, in MiB, without the commands that it started. */
  readonly peakMiB: Effect.Effect<number>
  /** Sends a signal, and waits for the end. */
  readonly stop: (signal?: NodeJS.Signals) => Effect.Effect<void>
}

const decodeLine = Schema.decodeUnknownOption(Schema.fromJsonString(LogLine))

const hasEnded = (child: ChildProcess): boolean => child.exitCode !== null || child.signalCode !== null

const stop = (child: ChildProcess, signal: NodeJS.Signals): Effect.Effect<void> =>
  Effect.callback((resume) => {
    if (hasEnded(child)) return resume(Effect.void)
    child.once("exit", () => resume(Effect.void)).kill(signal)
  })

export const cpuSeconds = (pid: number): number => {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").replace(/^.*\) /, "").split(" ")
  // User and system time, in hundredths of a second.
  return (Number(fields[11]) + Number(fields[12])) / 100
}

const peakMiB = (pid: number): number =>
  Math.round(Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) / 1_024)

/** The configuration file says all, so the caller's own variables for lignum are left out. */
const environment = (name: string): NodeJS.ProcessEnv => ({
  NODE_COMPILE_CACHE: join(buildFolder, "node"),
  ...Object.fromEntries(Object.entries(process.env).filter(([variable]) => !variable.startsWith("LIGNUM_"))),
  RIG_NODE: name
})

/** Runs a node until the scope closes. It also ends if this process is killed. */
export const startProcess = Effect.fnUntraced(function*(
  { flags, logFile, main, name, nodeFlags, prefix = [], variables }: ProcessOptions
): Effect.fn.Return<NodeProcess, never, Scope.Scope> {
  const [program, ...args] = [...prefix, process.execPath, ...nodeFlags, main, "node", ...flags, "--json", "--attached"]
  const child = yield* Effect.acquireRelease(
    Effect.sync(() => spawn(program!, args, { env: { ...environment(name), ...variables } })),
    (child) =>
      Effect.timeoutOrElse(stop(child, "SIGTERM"), { duration: "10 seconds", orElse: () => stop(child, "SIGKILL") })
  )
  const log: Array<LogLine> = []
  const note = (text: string) => {
    appendFileSync(logFile, `${text}\n`)
    log.push(
      Option.getOrElse(decodeLine(text), () => ({ time: new Date().toISOString(), level: "ERROR", message: text }))
    )
  }
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on("line", note)
  const pid = child.pid!
  return {
    pid,
    log,
    hasEnded: () => hasEnded(child),
    cpuSeconds: Effect.sync(() => cpuSeconds(pid)),
    peakMiB: Effect.sync(() => peakMiB(pid)),
    stop: (signal = "SIGTERM") => stop(child, signal)
  }
})
