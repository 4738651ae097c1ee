/**
 * Runs a program to its end. The program and all processes that it started end with the effect, and also if this
 * process is killed.
 */
import { Effect, type Fiber, Schema } from "effect"
import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn } from "node:child_process"
import fs from "node:fs/promises"
import { constants } from "node:os"
import path from "node:path"
import type { Readable } from "node:stream"

/**
 * Finds the executable file of a command, or undefined.
 *
 * @param command a path, or a name on PATH
 * @param folder the folder that a relative path starts from
 */
export const findProgram = Effect.fnUntraced(
  function*(command: string, folder = "."): Effect.fn.Return<string | undefined> {
    const candidates = command.includes(path.sep)
      ? [path.resolve(folder, command)]
      : (process.env["PATH"] ?? "").split(path.delimiter).filter((each) => each !== "").map((each) =>
        path.join(each, command)
      )
    const isProgram = async (file: string) => {
      await fs.access(file, fs.constants.X_OK)
      return (await fs.stat(file)).isFile()
    }
    for (const file of candidates) {
      if (yield* Effect.promise(() => isProgram(file).catch(() => false))) return file
    }
    return undefined
  }
)

/** A program gave no result: it does not exist, wrote too much, or took too long. */
export class ProgramFailed extends Schema.TaggedError<ProgramFailed>()("ProgramFailed", {
  reason: Schema.String,
  /** Whether it wrote too much. */
  overflowed: Schema.optionalKey(Schema.Boolean)
}) {
  override get message() {
    return this.reason
  }
}

/** How a program ended. */
export interface ProgramResult {
  /** 128 and the signal's number if a signal ended it. */
  readonly exitCode: number
  /** What it wrote to standard output. */
  readonly output: string
  /** The end of what it wrote to standard error. */
  readonly lastWords: string
}

/** Describes how a program ended: its exit code or signal, and the end of its standard error. */
export const explainEnd = ({ exitCode, lastWords }: Omit<ProgramResult, "output">): string => {
  const [signal] = Object.entries(constants.signals).find(([, number]) => number === exitCode - 128) ?? []
  const end = signal === undefined
    ? `exit code ${exitCode}`
    : signal === "SIGKILL"
    ? "it was killed, maybe because memory ran out"
    : `it was ended by ${signal}`
  return `${end}, last words: ${lastWords || "none"}`
}

export interface ProgramOptions {
  /** What the program reads from standard input. Default: nothing. */
  readonly input?: string
  /** The folder that it runs in. Default: this process's. */
  readonly folder?: string
  /** Its whole environment. Default: this process's. */
  readonly variables?: Readonly<Record<string, string>>
  /** Niceness, 0 to 19. */
  readonly niceness?: number
  /** The longest standard output of a program that runs to its end, in characters. */
  readonly longest?: number
  /** Receives the lines of standard error. */
  readonly onLine?: (line: string) => Effect.Effect<unknown>
}

/** The maximum length of standard output, in characters. */
export const longestOutput = 2 ** 20

/**
 * How long output is read after the program's end. A process that left the program's process group may keep it open for
 * ever.
 */
export const lateOutput = "1 second"

/** Limits for standard error: a longer line is cut, and later lines are dropped. */
const limits = { line: 400, lines: 1_000, lastWords: 2_000 }

/**
 * A shell script that runs a program and kills its process group when the pipe at descriptor 3 closes, which also
 * happens when this process is killed. The shell closes its own input and output, so that this process notices when the
 * program closes them.
 */
const guarded = [
  `exec 4<&0`,
  `"$@" <&4 3<&- 4<&- & program=$!`,
  `{ read -r _ <&3; kill -KILL 0; } 4<&- >/dev/null 2>&1 & guard=$!`,
  `exec <&- 4<&- >&-`,
  `wait $program; code=$?`,
  `exec 2>/dev/null; kill -KILL $guard; wait $guard`,
  `exit $code`
].join("\n")

/** Starts a program in a process group of its own, which ends when this process does. */
export const spawnGuarded = (
  command: readonly [string, ...ReadonlyArray<string>],
  { folder, niceness = 0, variables }: Pick<ProgramOptions, "folder" | "niceness" | "variables">
): ChildProcessWithoutNullStreams =>
  spawn("sh", ["-c", guarded, "sh", "nice", "-n", String(niceness), ...command], {
    cwd: folder,
    env: variables,
    detached: true,
    stdio: ["pipe", "pipe", "pipe", "pipe"]
  })

/** Kills all processes that are left of the program. */
const killGroup = ({ pid }: ChildProcess) => {
  try {
    if (pid !== undefined) process.kill(-pid, "SIGKILL")
  } catch {
    // None is left.
  }
}

/** Kills a program and all that it started, and waits until it is gone. */
export const killProgram = (child: ChildProcess): Effect.Effect<void> =>
  Effect.callback<void>((gone) => {
    if (child.exitCode !== null || child.signalCode !== null || child.pid === undefined) return gone(Effect.void)
    child.once("exit", () => gone(Effect.void))
    killGroup(child)
  })

/** When a program ends, kills the processes that it left behind. They would keep its output open. */
export const closeAfterExit = (
  child: ChildProcessWithoutNullStreams,
  run: (effect: Effect.Effect<void>) => Fiber.Fiber<void>
): void => {
  child.once("exit", () => {
    killGroup(child)
    const closing = run(
      Effect.delay(Effect.sync(() => [child.stdout, child.stderr].forEach((stream) => stream.destroy())), lateOutput)
    )
    child.once("close", () => closing.interruptUnsafe())
  })
}

/** What a program writes to standard error. */
export interface ProgramLog {
  readonly lastWords: () => string
  /** Counts the lines from zero again. */
  readonly allowMore: () => void
}

/** Reads standard error, and passes on a limited number of its lines. */
export const readProgramLog = (stream: Readable, hear: (line: string) => void): ProgramLog => {
  let count = 0
  let rest = ""
  let lastWords = ""
  const say = (line: string) => {
    if (line.trim() === "" || count > limits.lines) return
    hear(count++ === limits.lines ? "… (further lines are dropped)" : line.slice(0, limits.line))
  }
  stream.setEncoding("utf8").on("data", (text: string) => {
    lastWords = (lastWords + text).slice(-limits.lastWords)
    const lines = (rest + text).split("\n")
    rest = lines.pop()!.slice(0, limits.line)
    lines.forEach(say)
  })
  stream.on("end", () => say(rest))
  return { lastWords: () => lastWords.trim(), allowMore: () => void (count = 0) }
}

/**
 * Runs a program to its end. Any exit code is a result. Interrupting it kills the program, and waits until it is gone.
 */
export const runProgram = Effect.fnUntraced(function*(
  command: readonly [string, ...ReadonlyArray<string>],
  { input = "", longest = longestOutput, onLine, ...options }: ProgramOptions = {}
): Effect.fn.Return<ProgramResult, ProgramFailed> {
  const run = Effect.runForkWith(yield* Effect.context())
  return yield* Effect.callback<ProgramResult, ProgramFailed>((resume) => {
    const child = spawnGuarded(command, options)
    let output = ""
    const fail = (reason: string) => resume(Effect.fail(new ProgramFailed({ reason })))
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      output += text
      if (output.length <= longest) return
      resume(
        Effect.fail(
          new ProgramFailed({ reason: `it wrote more than ${longest} characters to standard output`, overflowed: true })
        )
      )
      child.stdout.destroy()
      killGroup(child)
    })
    const log = readProgramLog(child.stderr, (line) => void (onLine && run(onLine(line))))
    // A program need not read its input.
    child.stdin.on("error", () => {}).end(input)
    child.once("error", (error) => fail(error.message))
    closeAfterExit(child, run)
    child.once("close", (code) => resume(Effect.succeed({ exitCode: code ?? -1, output, lastWords: log.lastWords() })))
    return killProgram(child)
  })
})
