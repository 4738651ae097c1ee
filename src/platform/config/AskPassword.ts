/**
 * Asks the person who started this process for a password.
 */
import { Context, Effect, Option, type Redacted } from "effect"

/** Asks for the password of a file. Returns none if no one can answer, as in a service. */
export const AskPassword = Context.Reference<(file: string) => Effect.Effect<Option.Option<Redacted.Redacted<string>>>>(
  "lignum/AskPassword",
  {
    defaultValue: () => () => Effect.succeedNone
  }
)
