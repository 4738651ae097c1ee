/**
 * How a program that keeps running waits for L1.
 */
import type { Effect } from "effect"
import type { Condition } from "../../domain/Condition.ts"
import { type Pause, retryForever } from "../../platform/telemetry/Retry.ts"
import type { L1Unavailable } from "./L1.ts"

/** The alarm for a request to L1 that keeps failing. */
export const l1Alarm = ({ message }: L1Unavailable): Condition => ({ _tag: "L1Unavailable", reason: message })

export const l1Pause: Pause = { first: "250 millis", longest: "10 seconds" }

/**
 * Repeats a request until L1 answers.
 *
 * @param what completes "cannot …"
 */
export const untilAnswered = <A>(request: Effect.Effect<A, L1Unavailable>, what: string): Effect.Effect<A> =>
  retryForever(request, { what, alarm: l1Alarm, pause: l1Pause })
