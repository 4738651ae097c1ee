/**
 * Converts a failed L1 step of a role into the obstacle that the role's status shows. The role retries the step, so a
 * persistent failure also raises an alarm.
 */
import { Effect, type LogLevel } from "effect"
import type { Obstacle } from "../../../domain/outbox/Obstacle.ts"
import type { OutboxBusy } from "../../../domain/outbox/OutboxActivity.ts"
import { type Alarms, isBlocked } from "../../../platform/telemetry/Alarms.ts"
import { Attempts } from "../../../platform/telemetry/Retry.ts"

/**
 * The errors that are logged at once. Most others pass by themselves, such as a call that L1 refuses because another
 * prover was faster.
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

/** Runs one attempt at a step. The result is the step's own, or its obstacle. */
export type OrObstacle = <A, R>(attempt: Effect.Effect<A, Failure, R>) => Effect.Effect<A | Obstacle, never, R | Alarms>

/**
 * Makes the wrapper for one step.
 *
 * @param step completes "the node cannot …"
 */
export const makeCatchAsObstacle = (step: string): OrObstacle => {
  // Wait ten minutes, so that alarms with a specific cause come first.
  const attempts = new Attempts<Failure>({ what: step, reportAfter: "10 minutes" })
  let logged = ""
  const onFailure = Effect.fnUntraced(function*(failure: Failure): Effect.fn.Return<Obstacle, never, Alarms> {
    yield* isBusy(failure) || (yield* isBlocked()) ? attempts.ended : attempts.failed(failure)
    if (isBusy(failure)) return { _tag: "Held", subject: failure.subject, hold: failure.hold }
    const { _tag: error, message } = failure
    if (levels[error] !== undefined && message !== logged) yield* Effect.logWithLevel(levels[error])(logged = message)
    return { _tag: "Failed", error, message }
  })
  return (attempt) => Effect.matchEffect(attempt, { onFailure, onSuccess: (done) => Effect.as(attempts.ended, done) })
}
