/**
 * Retries a step of `lignum up` or `lignum join` until it succeeds, and logs what it waits for.
 *
 * Every step is idempotent. After the operator's consent, no failure ends a step. Before it, a failure ends the command
 * unless its error says that it is transient.
 */
import { Cause, Effect, Schema } from "effect"
import { DeploymentFailed } from "../../chains/l1/contracts/DeploymentFailed.ts"
import { systemFault } from "../../platform/errors/SystemFault.ts"
import { isTransient } from "../../platform/errors/Transient.ts"
import { type RestartPolicy, restartUntilDone } from "../../platform/process/Supervisor.ts"
import { WaitLog } from "../../platform/telemetry/WaitLog.ts"
import { NoConsent } from "../support/confirmation.ts"
import { printLines } from "../support/output.ts"

/** Something that the programs need is not available now, such as a port. */
export class Unavailable extends Schema.TaggedError<Unavailable>()("Unavailable", { reason: Schema.String }) {
  readonly isTransient = true

  override get message(): string {
    return this.reason
  }
}

/** Prints a line about a wait that is expected. `key` is that of {@link WaitLog.report}. */
export const announce = (waits: WaitLog, line: string, key?: string): Effect.Effect<void> =>
  waits.report(line, printLines([line]), key)

/** Returns an error's message in one line, without a full stop, and without the advice to run `deploy` again. */
export const explainFailure = (error: unknown): string => {
  if (error instanceof DeploymentFailed) return `${error.step}: ${error.reason}`
  const fault = systemFault(error)
  const message = error instanceof Error ? error.message : String(error)
  const text = fault?.path === undefined ? message : `cannot use ${fault.path}: ${fault.reason}`
  return text.replace(/\s*\n\s*/g, " ").replace(/\.( Nothing was written\.)?$/, "")
}

/** Whether a failure ends the command. */
export type IsFinal = (cause: Cause.Cause<unknown>) => boolean

/** After the consent, only a further prompt without an answer ends the command. */
export const isConsentRefused: IsFinal = (cause) => Cause.squash(cause) instanceof NoConsent

/** Before the consent, a failure ends the command unless its error says that it is transient. */
export const isPermanent: IsFinal = (cause) => !isTransient(Cause.squash(cause))

export interface StepOptions {
  /** Completes "cannot …", as "deploy the rollup" does. */
  readonly what: string
  /** Default: every failure is retried. */
  readonly isFinal?: IsFinal
  readonly waits?: WaitLog
}

/** Returns the restart policy of a step or a program. It logs each new cause, and gives up at a final failure. */
export const restartPolicy = <E>({ isFinal, waits = new WaitLog(), what }: StepOptions): RestartPolicy<E, E> => ({
  pause: { first: "500 millis", longest: "15 seconds" },
  window: "5 minutes",
  onFailure: (cause) => {
    if (isFinal?.(cause)) return Effect.failCause(cause)
    const reason = explainFailure(Cause.squash(cause))
    return waits.warn(reason, `cannot ${what}, and keeps trying: ${reason}`)
  }
})

/** Retries `attempt` with backoff until it succeeds, or until a failure is final. */
export const keepTrying = <A, E, R>(attempt: Effect.Effect<A, E, R>, options: StepOptions): Effect.Effect<A, E, R> =>
  restartUntilDone(attempt, restartPolicy<E>(options))

/** How often a step that waits for ether or for cheaper gas polls L1. */
export const pollInterval = "3 seconds"
