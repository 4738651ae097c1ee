/**
 * A check looks at one thing that a node needs, and returns the condition that it finds.
 */
import { Duration, Effect } from "effect"
import type { Condition } from "../../domain/Condition.ts"

export interface Check<R = never> {
  /** What is checked, in a few words. */
  readonly subject: string
  /** The subject of an earlier check without which this one makes no sense. */
  readonly needs?: string
  /** Returns undefined if all is well. */
  readonly look: Effect.Effect<Condition | undefined, never, R>
  /** What `lignum doctor` adds if all is well. */
  readonly remark?: Effect.Effect<string | undefined>
}

/** Time limit for an answer over the network. */
export const answerWithin = Duration.seconds(4)
