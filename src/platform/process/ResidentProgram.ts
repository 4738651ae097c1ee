/**
 * A program that stays running, and exchanges lines with this process. It ends with its scope, and
 * also if this process is killed.
 */
import { Deferred, Effect, type Scope } from "effect"
import type { Readable } from "node:stream"
import { explainEnd, longestOutput, ProgramFailed, type ProgramOptions, startLogged } from "./RunProgram.ts"
import { lateOutput } from "./Watched.ts"

export interface ResidentOptions extends Omit<ProgramOptions, "input"> {
  /** Receives the lines of standard output that are not blank. */
  readonly onOutput: (line: string) => void
}

export interface ResidentProgram {
  /** Writes a line to standard input. */
  readonly send: (line: string) => void
  /** Fails when the program has ended, has closed a pipe, or has written an endless line. */
  readonly failure: Effect.Effect<never, ProgramFailed>
  /** Closes standard input, and waits until the program ends. */
  readonly finish: Effect.Effect<void>
}

/** Splits a stream into lines. Stops reading at a line of more than `longestOutput` characters. */
const readLines = (stream: Readable, onLine: (line: string) => void, onTooLong: () => void): void => {
  let rest = ""
  stream.setEncoding("utf8").on("data", (text: string) => {
    const lines = text.split("\n")
    lines[0] = rest + lines[0]
    if (lines[0].length > longestOutput) {
      stream.destroy()
      return onTooLong()
    }
    rest = lines.pop()!
    for (const line of lines) if (line.trim() !== "") onLine(line)
  })
}

/** Starts a program. Closing the scope kills it, and waits until it is gone. */
export const startProgram = Effect.fnUntraced(function*(
  command: readonly [string, ...ReadonlyArray<string>],
  { onOutput, ...options }: ResidentOptions
): Effect.fn.Return<ResidentProgram, ProgramFailed, Scope.Scope> {
  const { child, log } = yield* startLogged(command, options)
  const failure = yield* Deferred.make<never, ProgramFailed>()
  const closedPipe = yield* Deferred.make<string>()
  const fail = (reason: string): void => {
    Deferred.doneUnsafe(failure, Effect.fail(new ProgramFailed({ reason })))
  }
  readLines(child.stdout, onOutput, () => fail(`it wrote a line of more than ${longestOutput} characters`))
  child.stdin.on("error", () => Deferred.doneUnsafe(closedPipe, Effect.succeed("input")))
  child.stdout.on("end", () => Deferred.doneUnsafe(closedPipe, Effect.succeed("output")))
  yield* Effect.forkScoped(
    Effect.map(child.ended, (exitCode) => fail(explainEnd({ exitCode, lastWords: log.lastWords() })))
  )

  // The pipes also close just before a program ends, and its exit code says more.
  yield* Deferred.await(closedPipe).pipe(
    Effect.tap(Effect.sleep(lateOutput)),
    Effect.map((pipe) => fail(`it closed its standard ${pipe}, last words: ${log.lastWords() || "none"}`)),
    Effect.forkScoped
  )

  return {
    send: (line) => {
      log.allowMore()
      child.stdin.write(`${line}\n`)
    },
    failure: Deferred.await(failure),
    finish: Effect.andThen(Effect.sync(() => child.stdin.end()), Effect.asVoid(child.ended))
  }
}, Effect.uninterruptible)
