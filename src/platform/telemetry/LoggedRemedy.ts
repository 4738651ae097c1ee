import { Context } from "effect"

/** The part of an alarm's log message that says what to do. It is no annotation, because those reach the JSON log. */
export const LoggedRemedy = Context.Reference<string | undefined>("lignum/LoggedRemedy", {
  defaultValue: () => undefined
})
