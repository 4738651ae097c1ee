/**
 * Says how and when a named successor is installed (ST-10). Times are L1's, in seconds.
 */
import type { Address } from "../Hash.ts"
import { timeOf } from "../SpanText.ts"

/**
 * Returns the command that installs a successor. It has the address, so that it installs no other one that a thief sets
 * meanwhile.
 */
export const installCommand = (successor: Address): string => `\`lignum decide --install ${successor}\``

interface Naming {
  readonly named: Address
  readonly dueAt: number
  readonly delay: number
  readonly now: number
}

/** Describes a named successor contract as not yet due, due, or expired, with the step that the team should take. */
export const explainNaming = (
  { delay, dueAt, named, now }: Naming
): { readonly problem: string; readonly cure: string } => {
  const expiry = timeOf(dueAt + delay)
  if (now > dueAt + delay) {
    return {
      problem: `the successor ${named} was not installed, and its decision expired at ${expiry}`,
      cure: "The team can propose it again, or clear it with `lignum propose upgrade --withdraw`."
    }
  }
  const state = now < dueAt ? `becomes due at ${timeOf(dueAt)}` : "is due, but not installed"
  return {
    problem: `the successor ${named} ${state}. Its decision expires at ${expiry}`,
    cure: `If it is planned, the team installs it ${now < dueAt ? "when it is due" : "now"} with ${
      installCommand(named)
    }.`
  }
}
