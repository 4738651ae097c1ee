/**
 * Formats failures for people.
 */
import { Cause } from "effect"

/** The first line of a failure's message, without the stack. */
export const oneLine = (cause: Cause.Cause<unknown>): string => {
  const error = Cause.squash(cause)
  const text = error instanceof Error ? error.message || error.name : String(error)
  return text.split("\n", 1)[0]!
}
