/**
 * Retries failed L1 requests for long-running programs.
 */
import type { Effect } from "effect"
import type { Condition } from "../../domain/Condition.ts"
import { type Pause, retryForever } from "../../platform/telemetry/Retry.ts"
import type { L1Unavailable } from "./L1.ts"

/** Returns the alarm for an L1 request that keeps failing. */
export const l1Alarm = ({ message }: L1Unavailable): Condition => ({ _tag: "L1Unavailable", reason: message })

/** The backoff between two attempts of a failed L1 request. */
export const l1Backoff: Pause = { first: "250 millis", longest: "10 seconds" }

/**
 * Repeats a request until a provider answers, and raises `L1Unavailable` while that takes long.
 *
 * @param what completes "cannot …"
 */
export const retryL1Forever = <A>(request: Effect.Effect<A, L1Unavailable>, what: string): Effect.Effect<A> =>
  retryForever(request, { what, alarm: l1Alarm, pause: l1Backoff })
