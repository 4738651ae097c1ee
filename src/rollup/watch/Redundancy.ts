/**
 * Measures how many updates get a redundant proof (RW-4). Pure.
 */
import { type Events, lastTimeOf, only, timeOf } from "./WindowActivity.ts"
import type { Redundancy } from "./Status.ts"

/**
 * The time of the newest redundant proof. Such proofs can be days apart, so one that has left the window still counts.
 * One that has vanished from within the window was taken back by a reorganisation. After a restart, only the proofs
 * within the window are known.
 *
 * @param before the result for the previous window
 */
export const lastRedundantProofAt = (events: Events, before: number | null = null): number | null => {
  const hasLeft = before !== null && (events[0] === undefined || before <= timeOf(events[0]))
  return lastTimeOf(only(events, "RedundancyProven")) ?? (hasLeft ? before : null)
}

/** Counts the updates with a redundant proof. A proof counts only if the window also has its update. */
export const redundancyIn = (events: Events, lastProofAt: number | null | undefined): Redundancy => {
  const provenEnds = new Set(only(events, "RedundancyProven").map(({ to }) => to))
  const updates = only(events, "StateUpdated")
  const proven = updates.filter(({ to }) => provenEnds.has(to.hash)).length
  const share = updates.length === 0 ? null : proven / updates.length
  return { updates: updates.length, proven, share, lastProofAt: lastRedundantProofAt(events, lastProofAt) }
}
