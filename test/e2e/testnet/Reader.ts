/** Someone who types a page's commands in a folder. The folder also gets the log of each command. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { appendFileSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { runWatched } from "../../../src/platform/process/Watched.ts"
import { until } from "../../support/until.ts"
import { shellIn, userVariables } from "../install/user.ts"

export interface ReaderOptions {
  readonly folder: string
  readonly programs: ReadonlyArray<string>
  readonly env: Record<string, string>
  /** Puts this reader's values in the place of the page's. */
  readonly amend: (command: string) => string
}

export const readerIn = ({ amend, folder, ...options }: ReaderOptions) => {
  const shell = shellIn(folder, options)
  const logOf = (name: string) => (text: unknown): void => appendFileSync(join(folder, `${name}.log`), String(text))

  /** Returns all that the command has printed. It gets one attempt. */
  const run = (command: string): Effect.Effect<string> =>
    Effect.promise(async (signal) => {
      const { code, stderr, stdout } = await shell.attempt(amend(command), signal)
      logOf("commands")(`$ ${amend(command)}\n${stderr}${stdout}\n`)
      assert.strictEqual(code, 0, `${command}\n${stderr}${stdout}`)
      return stderr + stdout
    })

  /** Runs a daemon until this effect is interrupted, and fails if it ends earlier. */
  const keepRunning = Effect.fnUntraced(function*(command: string) {
    const name = command.split(" ")[1]
    const child = yield* runWatched(["bash", "-c", `cd '${folder}' && exec ${amend(command)}`], {
      env: userVariables(folder, options)
    })
    for (const output of [child.stdout, child.stderr]) output.on("data", logOf(name))
    return yield* Effect.callback<never>((resume) => {
      child.once(
        "exit",
        (code) => resume(Effect.die(new Error(`\`${command}\` has ended with ${code}: see ${name}.log in ${folder}`)))
      )
    })
  }, Effect.scoped)

  /** Waits until a daemon has printed something. */
  const printedBy = (name: string, pattern: RegExp): Effect.Effect<RegExpExecArray> =>
    until(`${name} has printed ${pattern}`, () => pattern.exec(readFileSync(join(folder, `${name}.log`), "utf8")), {
      within: "15 minutes"
    })

  return { folder, keepRunning, printedBy, run }
}
