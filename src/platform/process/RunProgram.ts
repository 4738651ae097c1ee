/**
 * Runs a program to its end. The program and all processes that it started end with the effect, and also if this
 * process is killed.
 */
import { Effect, Schema, type Scope } from "effect"
import fs from "node:fs/promises"
import path from "node:path"
import type { Readable } from "node:stream"
import { signalOf, startWatched, type WatchedProcess } from "./Watched.ts"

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
  const signal = signalOf(exitCode)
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
  readonly variables?: Readonly<NodeJS.ProcessEnv>
  /** Niceness, 0 to 19. */
  readonly niceness?: number
  /** The longest standard output of a program that runs to its end, in characters. */
  readonly longest?: number
  /** Receives the lines of standard error. */
  readonly onLine?: (line: string) => Effect.Effect<unknown>
}

/** The maximum length of standard output, in characters. */
export const longestOutput = 2 ** 20

/** Limits for standard error: a longer line is cut, and later lines are dropped. */
const limits = { line: 400, lines: 1_000, lastWords: 2_000 }

/** What a program writes to standard error. */
interface ProgramLog {
  readonly lastWords: () => string
  /** Counts the lines from zero again. */
  readonly allowMore: () => void
}

/** Reads standard error, and passes on a limited number of its lines. */
const readProgramLog = (stream: Readable, hear: (line: string) => void): ProgramLog => {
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

/** Starts a program with its log. Closing the scope kills it, and waits until it is gone. */
export const startLogged = Effect.fnUntraced(function*(
  command: readonly [string, ...ReadonlyArray<string>],
  { folder, niceness = 0, onLine, variables: env }: ProgramOptions
): Effect.fn.Return<{ readonly child: WatchedProcess; readonly log: ProgramLog }, ProgramFailed, Scope.Scope> {
  const run = Effect.runForkWith(yield* Effect.context())
  const child = yield* Effect.mapError(
    startWatched(["nice", "-n", String(niceness), ...command], { env, folder, hasInput: true, signal: "KILL" }),
    ({ message }) => new ProgramFailed({ reason: message })
  )
  return { child, log: readProgramLog(child.stderr, (line) => void (onLine && run(onLine(line)))) }
})

/**
 * Runs a program to its end. Any exit code is a result. Interrupting it kills the program, and waits until it is gone.
 */
export const runProgram = Effect.fnUntraced(function*(
  command: readonly [string, ...ReadonlyArray<string>],
  { input = "", longest = longestOutput, ...options }: ProgramOptions = {}
): Effect.fn.Return<ProgramResult, ProgramFailed, Scope.Scope> {
  const { child, log } = yield* startLogged(command, options)
  let output = ""
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    output += text
    if (output.length <= longest) return
    child.killGroup()
    child.stdout.destroy()
  })
  child.stdin.end(input)
  const exitCode = yield* child.ended
  if (output.length <= longest) return { exitCode, output, lastWords: log.lastWords() }
  const reason = `it wrote more than ${longest} characters to standard output`
  return yield* new ProgramFailed({ reason, overflowed: true })
}, Effect.scoped)
