/** Returns the message of the innermost error. The outer ones only say that there was an error. */
export const innermostReason = (error: unknown): string => {
  if (!(error instanceof Error)) return String(error)
  const within = "reason" in error && error.reason instanceof Error ? error.reason : error.cause
  if (within !== undefined && within !== null) return innermostReason(within)
  return error.message !== "" ? error.message : "code" in error ? String(error.code) : error.name
}
