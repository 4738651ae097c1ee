/**
 * What keeps a role from something that it wants to do on L1, as its status shows it.
 */
import { Schema } from "effect"
import { explainHold, Hold } from "./OutboxActivity.ts"

export const Obstacle = Schema.TaggedUnion({
  /** Its transaction is not signed now. */
  Held: { subject: Schema.String, hold: Hold },
  /** An expected failure: `error` is its tag, which stays the same while the message may change. */
  Failed: { error: Schema.String, message: Schema.String }
})
export type Obstacle = typeof Obstacle.Type

/** Describes an obstacle in a phrase (ND-5). */
export const explainObstacle = (obstacle: Obstacle): string =>
  obstacle._tag === "Held" ? `${obstacle.subject} waits: ${explainHold(obstacle.hold)}` : obstacle.message
