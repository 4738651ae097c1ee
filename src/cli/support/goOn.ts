/**
 * Asks in a terminal whether a command may go on after a warning. It may, unless a person declines or presses Ctrl-C.
 */
import { Effect } from "effect"
import { Prompt, TerminalCapabilities } from "effect/cli"

export const canAsk: Effect.Effect<boolean, never, Prompt.Environment> = Effect.gen(function*() {
  return (yield* TerminalCapabilities.TerminalCapabilities).canPrompt
})

/** Waits for the answer. That suits a command that has asked since its first release. */
export const confirm = Effect.fnUntraced(function*(message: string): Effect.fn.Return<boolean, never, Prompt.Environment> {
  return !(yield* canAsk) || (yield* Effect.orElseSucceed(Prompt.run(Prompt.Confirm({ message })), () => false))
})

/** Earlier versions asked nothing, and a script can have a terminal, too. So silence means yes. */
export const mayGoOn = (question: string): Effect.Effect<boolean, never, Prompt.Environment> =>
  confirm(`${question} Without an answer in a minute: yes`).pipe(
    Effect.timeoutOrElse({ duration: "1 minute", orElse: () => Effect.succeed(true) })
  )
