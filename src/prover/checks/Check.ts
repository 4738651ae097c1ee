/**
 * A check tests one thing that a node needs, and returns the condition that it finds.
 */
import { Duration, Effect } from "effect"
import type { Condition } from "../../domain/Condition.ts"
import type { Unchecked } from "../../platform/errors/Unchecked.ts"

/** A risk that does not fail a check. */
export interface Caution {
  readonly problem: string
  readonly cure: string
}

export interface Check<R = never> {
  /** What is checked, in a few words. */
  readonly subject: string
  /** The subject of an earlier check without which this one makes no sense. */
  readonly needs?: string
  /** Runs the check. Returns the fault, or undefined if all is well. */
  readonly look: Effect.Effect<Condition | undefined, never, R>
  /** What `lignum doctor` adds if `look` found nothing. It fails with `Unchecked` if there was nothing to test. */
  readonly remark?: Effect.Effect<string | undefined, Unchecked, R>
  /** What `lignum doctor` warns of, without failing. */
  readonly caution?: Effect.Effect<Caution | undefined, Unchecked>
}

/** Time limit for an answer over the network. */
export const answerWithin = Duration.seconds(4)

/**
 * Runs a check again if it has found a fault, and returns the second result. A process that is busy for a few seconds,
 * as at its start, misses the time limit of a sound server, and takes the server's clock for late.
 */
export const lookTwice = <A, E, R>(look: Effect.Effect<A | undefined, E, R>): Effect.Effect<A | undefined, E, R> =>
  Effect.flatMap(look, (found) => found === undefined ? Effect.undefined : look)
