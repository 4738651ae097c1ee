/**
 * Retries a step of `lignum up` or `lignum join` until it succeeds, and logs what it waits for.
 *
 * Every step is idempotent. After the operator's consent, no failure ends a step. Before it, a failure ends the command
 * if it is a refusal and not an outage: see `outages.ts`.
 */
import { Cause, Effect, Exit, Schema } from "effect"
import { DeploymentFailed } from "../../chains/l1/contracts/DeploymentFailed.ts"
import { systemFault } from "../../platform/errors/SystemFault.ts"
import { pauseAfter } from "../../platform/telemetry/Retry.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { printLines } from "../support/output.ts"

/** Something that the programs need is not available now, such as a port. */
export class Unavailable extends Schema.TaggedError<Unavailable>()("Unavailable", { reason: Schema.String }) {
  override get message(): string {
    return this.reason
  }
}

/** How often a wait is logged again, in milliseconds. */
const reminderInterval = 3_600_000

/** Logs what a step waits for: once for each cause, and again every hour. */
export class WaitLog {
  /** Undefined while the step does not wait. */
  reason: string | undefined
  #lastLogged = { key: "", at: 0 }

  /**
   * Prints a line about a wait that is expected.
   *
   * @param key distinguishes a new cause from the last one. Default: the text without its figures
   */
  announce(line: string, key?: string): Effect.Effect<void> {
    return this.#logOnce(line, printLines([line]), key)
  }

  /** Logs a fault. */
  warn(reason: string, line: string = reason): Effect.Effect<void> {
    return this.#logOnce(reason, Effect.logWarning(line))
  }

  /** Ends the wait, so that the same cause is reported again. */
  clear(): void {
    this.reason = undefined
    this.#lastLogged = { key: "", at: 0 }
  }

  /** Records the wait's reason, and runs `say` unless the last message had the same `key` and is under an hour old. */
  #logOnce(reason: string, say: Effect.Effect<void>, key = reason.replace(/[\d.]+/g, "")): Effect.Effect<void> {
    return Effect.flatMap(uptime, (now) => {
      this.reason = reason
      if (key === this.#lastLogged.key && now < this.#lastLogged.at + reminderInterval) return Effect.void
      this.#lastLogged = { key, at: now }
      return say
    })
  }
}

/** Returns an error's message in one line, without a full stop, and without the advice to run `deploy` again. */
export const explainFailure = (error: unknown): string => {
  if (error instanceof DeploymentFailed) return `${error.step}: ${error.reason}`
  const fault = systemFault(error)
  const message = error instanceof Error ? error.message : String(error)
  const text = fault?.path === undefined ? message : `cannot use ${fault.path}: ${fault.reason}`
  return text.replace(/\s*\n\s*/g, " ").replace(/\.( Nothing was written\.)?$/, "")
}

/**
 * How a failure is classified. `passing`: retry. `final`: give up. `suspect`: give up if the next failure is `suspect`
 * too.
 */
export type Judgement = "final" | "suspect" | "passing"

export interface StepOptions<R> {
  /** Completes "cannot …", as "deploy the rollup" does. */
  readonly what: string
  /** Classifies a failure. Default: every failure is retried. */
  readonly judge?: (cause: Cause.Cause<unknown>) => Effect.Effect<Judgement, never, R>
  readonly waits?: WaitLog
}

const backoff = { first: "500 millis", longest: "15 seconds" } as const

/** An attempt that has run so many milliseconds resets the backoff. */
const steadyAfter = 300_000

/** Retries `attempt` with backoff until it succeeds, or until `judge` finds a failure final or two in a row suspect. */
export const keepTrying = Effect.fnUntraced(function*<A, E, R, R2 = never>(
  attempt: Effect.Effect<A, E, R>,
  { judge = () => Effect.succeed("passing"), waits = new WaitLog(), what }: StepOptions<R2>
): Effect.fn.Return<A, E, R | R2> {
  let previous: Judgement = "passing"
  for (let failures = 1;; failures++) {
    const began = yield* uptime
    const exit = yield* Effect.exit(attempt)
    if (Exit.isSuccess(exit)) return exit.value
    const judgement = yield* judge(exit.cause)
    if (judgement === "final" || (judgement === "suspect" && previous === "suspect")) return yield* exit
    previous = judgement
    const reason = explainFailure(Cause.squash(exit.cause))
    if (judgement === "passing") yield* waits.warn(reason, `cannot ${what}, and keeps trying: ${reason}`)
    if ((yield* uptime) - began > steadyAfter) failures = 1
    yield* Effect.sleep(pauseAfter(backoff, failures))
  }
})

/** How often a step that waits for ether or for cheaper gas polls L1. */
export const pollInterval = "3 seconds"
