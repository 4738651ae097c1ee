/**
 * Asks for passwords in the terminal. The typed text is not shown.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Option } from "effect"
import { Prompt, TerminalCapabilities } from "effect/cli"

/** Asks for the password of a file. Returns none without a terminal. */
export const askPassword = (file: string) =>
  Effect.gen(function*() {
    if (!(yield* TerminalCapabilities.TerminalCapabilities).canPrompt) return Option.none()
    return yield* Effect.option(Prompt.run(Prompt.Hidden({ message: `Password of ${file}` })))
  }).pipe(Effect.provide(NodeServices.layer))
