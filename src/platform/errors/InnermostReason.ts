import { Cause } from "effect"
import { excerpt } from "./Excerpt.ts"

/** Returns the message of the innermost error. The outer ones only say that there was an error. */
export const innermostReason = (error: unknown): string => {
  if (!(error instanceof Error)) return String(error)
  const within = "reason" in error && error.reason instanceof Error ? error.reason : error.cause
  if (within !== undefined && within !== null) return innermostReason(within)
  return error.message !== "" ? error.message : "code" in error ? String(error.code) : error.name
}

/** Formats an error as one line: its own message, which says what failed, and its innermost cause, which says why. */
export const describeError = (error: unknown): string => {
  if (Cause.isCause(error)) return describeError(Cause.squash(error))
  const outer = error instanceof Error ? error.message : ""
  const inner = innermostReason(error)
  return excerpt(outer.includes(inner) ? outer : outer === "" ? inner : `${outer}: ${inner}`)
}
