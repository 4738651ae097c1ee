/**
 * Asks in a terminal whether a command may go on after a warning.
 *
 * Earlier versions asked nothing, and a script can have a terminal, too. So silence means yes.
 */
import { Effect } from "effect"
import { Prompt, TerminalCapabilities } from "effect/cli"

export const canAsk: Effect.Effect<boolean, never, Prompt.Environment> = Effect.gen(function*() {
  return (yield* TerminalCapabilities.TerminalCapabilities).canPrompt
})

/** False only if a person declines, or presses Ctrl-C. */
export const mayGoOn = Effect.fnUntraced(function*(
  question: string
): Effect.fn.Return<boolean, never, Prompt.Environment> {
  if (!(yield* canAsk)) return true
  return yield* Prompt.run(Prompt.Confirm({ message: `${question} Without an answer in a minute: yes` })).pipe(
    Effect.timeoutOrElse({ duration: "1 minute", orElse: () => Effect.succeed(true) }),
    Effect.orElseSucceed(() => false)
  )
})
