/**
 * Converts a failed L1 step of a role into the obstacle that the role's status shows.
 */
import { Effect, type LogLevel } from "effect"
import type { Obstacle } from "../../../domain/outbox/Obstacle.ts"
import type { OutboxBusy } from "../../../domain/outbox/Activity.ts"

/**
 * Log levels by error tag. Other errors are not logged: L1 and ledger outages have alarms, and the rest is normal competition, such as a
 * call that L1 refuses because another prover was faster.
 */
const levels: Readonly<Record<string, LogLevel.Severity>> = {
  ProvingFailed: "Warn",
  Quarantined: "Error",
  ProofInvalid: "Error"
}

/** An expected failure with a readable message. */
export interface Failure {
  readonly _tag: string
  readonly message: string
}

const isBusy = (failure: Failure): failure is OutboxBusy => failure._tag === "OutboxBusy"

/**
 * Handles any expected failure of a role's step. Logs it if the operator should find it later, and returns the obstacle for the role's
 * status. A role repeats a step that failed, and the log has the same failure only once in a row.
 */
export const makeObstacleOf = () => {
  let logged = ""
  return (failure: Failure): Effect.Effect<Obstacle> => {
    if (isBusy(failure)) return Effect.succeed({ _tag: "Held", subject: failure.subject, hold: failure.hold })
    const { _tag: error, message } = failure
    const level = message === logged ? undefined : levels[error]
    if (level !== undefined) logged = message
    return Effect.as(level === undefined ? Effect.void : Effect.logWithLevel(level)(message), { _tag: "Failed", error, message })
  }
}
