/**
 * The failures of steps on L1, for commands and the rollup's programs.
 */
import { Effect, Schema } from "effect"
import { reasonOf } from "../contracts/DeploymentFailed.ts"
import { waitingFor } from "../../../platform/telemetry/NamedWaits.ts"
import { transience, transienceOf } from "../../../platform/errors/Transient.ts"

/** A step on L1 failed. Fix the reason, then repeat it. */
export class L1StepFailed extends Schema.TaggedError<L1StepFailed>()("L1StepFailed", {
  step: Schema.String,
  reason: Schema.String,
  ...transience
}) {
  override get message() {
    return `${this.step} failed on L1: ${this.reason}`
  }
}

/** Replaces the step in an effect's `L1StepFailed`, so that the error describes the caller's whole step. */
export const withStepName = <A, R>(
  step: string,
  part: Effect.Effect<A, L1StepFailed, R>
): Effect.Effect<A, L1StepFailed, R> =>
  Effect.mapError(part, (error) => new L1StepFailed({ step, reason: error.reason, ...transienceOf(error) }))

/** Runs a request to L1, and turns its rejection into an `L1StepFailed` for this step. */
export const onL1Step = <A>(step: string, task: () => Promise<A>) =>
  Effect.tryPromise({
    try: task,
    catch: (error) => new L1StepFailed({ step, reason: reasonOf(error), ...transienceOf(error) })
  }).pipe(
    waitingFor(`L1: ${step}`)
  )
