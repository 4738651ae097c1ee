/**
 * Guesses which block a busy worker will prove next, so that its witness can be downloaded meanwhile.
 *
 * Workers become free in about the order in which they began. If blocks are assigned, only this node's workers compete
 * for this node's blocks. If provers take blocks in order, as from one queue, the peers' workers come first, too:
 * when two peers prove the blocks 1 and 2, and this node then begins block 3, its next block is 6 and not 4.
 */
import type { BlockNumber } from "../Amount.ts"
import type { PlannerView } from "./PlannerView.ts"

export type Outline = Pick<PlannerView, "next" | "running">

/** The next blocks that this node would take, or that it leaves to a peer which has yet to begin them. */
export const waitingBlocks = ({ next }: Outline): Outline["next"] =>
  next.filter(({ from, reason, take, to }) => to - from === 1 && (take || reason._tag === "LeftTo"))

/**
 * Predicts the next block of one busy worker.
 *
 * @param place of the worker's current work in `running`
 */
export const nextBlockOf = (view: Outline, place: number): BlockNumber | undefined => {
  const waiting = waitingBlocks(view)
  const isQueue = waiting.some(({ reason }) => reason._tag === "Helps" || reason._tag === "Critical")
  if (!isQueue) return waiting.filter(({ take }) => take)[place]?.to
  const { since } = view.running[place]!
  const earlier = view.next.filter(({ reason }) => reason._tag === "InFlight" && reason.since <= since)
  return waiting[place + earlier.length]?.to
}
