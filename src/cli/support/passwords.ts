/**
 * Asks for passwords in the terminal. The typed text is not shown. A child of `lignum up` has no terminal, and gets its
 * password through a pipe.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Option, Redacted } from "effect"
import { Prompt, TerminalCapabilities } from "effect/cli"
import { readFileSync } from "node:fs"
import { readVariable } from "../../platform/config/Variables.ts"

/** The cached password, because a pipe can be read only once. */
let piped: Redacted.Redacted<string> | undefined

/**
 * Returns the password from the pipe in `LIGNUM_PASSWORD_FD`, or else asks for the file's password. Returns none
 * without a pipe or a terminal.
 */
export const askPassword = (file: string) =>
  Effect.gen(function*() {
    const pipe = readVariable("LIGNUM_PASSWORD_FD")
    if (pipe !== undefined) return Option.some(piped ??= Redacted.make(readFileSync(Number(pipe), "utf8")))
    if (!(yield* TerminalCapabilities.TerminalCapabilities).canPrompt) return Option.none()
    return yield* Effect.option(Prompt.run(Prompt.Hidden({ message: `Password of ${file}` })))
  }).pipe(Effect.provide(NodeServices.layer))
