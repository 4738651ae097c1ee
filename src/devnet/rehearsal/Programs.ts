/**
 * Runs the real commands for a rehearsal. Each leaves `NAME.log`, and while it runs, its process id is in `NAME.pid`.
 */
import { Effect, Fiber, Schema, type Scope } from "effect"
import { appendFileSync, readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import { shellCommand } from "../../domain/ShellCommand.ts"
import { runWatched } from "../../platform/process/Watched.ts"
import { environment, main } from "../OperatorProcess.ts"
import { inEditedFile } from "./Files.ts"

/** A command of the rehearsal has failed or ended. Its log says why. */
export class ProgramEnded extends Schema.TaggedError<ProgramEnded>()("ProgramEnded", {
  program: Schema.String,
  log: Schema.String,
  exitCode: Schema.NullOr(Schema.Int),
  /** Undefined if it printed no error, as after a signal. */
  error: Schema.UndefinedOr(Schema.String)
}) {
  override get message(): string {
    if (this.error !== undefined) return `${this.program} has failed: ${this.error}`
    const how = this.exitCode ? ` with exit code ${this.exitCode}` : ""
    return `${this.program} has stopped${how}. Its command is the first line of ${this.log}`
  }
}

export interface Programs {
  /** Returns an effect that waits for the program's end. The program is stopped when the scope closes. */
  readonly start: (name: string, words: ReadonlyArray<string>) => Effect.Effect<Effect.Effect<ProgramEnded>, never, Scope.Scope>
  /** Returns what the command has printed. */
  readonly run: (name: string, words: ReadonlyArray<string>) => Effect.Effect<string, ProgramEnded>
}

/** The commands that ask the chain's node. The others would warn of a variable that they ignore. */
const readsSource = new Set(["deploy", "validator"])

const logging = `echo $$ > "$0.pid"; exec "$@" >> "$0.log" 2>&1`

/** @param source goes into a variable, because a URL may have a password */
export const programsIn = (folder: string, source: string): Programs => {
  const logOf = (name: string): string => join(folder, `${name}.log`)
  const endOf = (name: string, exitCode: number | null): ProgramEnded => {
    rmSync(join(folder, `${name}.pid`), { force: true })
    const error = /^lignum: ([^]*)/m.exec(readFileSync(logOf(name), "utf8"))?.[1]?.trim()
    return new ProgramEnded({ program: name, log: logOf(name), exitCode, error: error && inEditedFile(error, folder) })
  }
  const start: Programs["start"] = Effect.fnUntraced(function*(name, words) {
    appendFileSync(logOf(name), `${shellCommand("lignum", ...words).slice(1, -1)}\n`)
    yield* Effect.addFinalizer(() => Effect.sync(() => rmSync(join(folder, `${name}.pid`), { force: true })))
    const env = { ...environment(), ...readsSource.has(words[0]!) && { LIGNUM_SOURCE_URL: source } }
    const child = yield* runWatched(["sh", "-c", logging, join(folder, name), process.execPath, main, ...words], { env })
    const exit = Effect.callback<void>((resume) => void child.once("exit", () => resume(Effect.void)))
    const exiting = yield* Effect.forkScoped(exit, { startImmediately: true })
    return Effect.map(Fiber.join(exiting), () => endOf(name, child.exitCode))
  })
  const run: Programs["run"] = Effect.fnUntraced(function*(name, words) {
    const ended = yield* Effect.scoped(Effect.flatten(start(name, words)))
    return ended.exitCode === 0 ? readFileSync(ended.log, "utf8") : yield* ended
  })
  return { run, start }
}
