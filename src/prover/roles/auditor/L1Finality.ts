/**
 * Determines whether an L1 block can still be reorganised. Depth alone does not show that, because L1 may stop
 * finalizing.
 */
import { Effect } from "effect"
import type { L1 } from "../../../chains/l1/L1.ts"
import { replaceable } from "../../../chains/l1/view/Follower.ts"

/**
 * Returns whether an L1 block is final.
 *
 * @param head the newest block of the view that contained the block
 */
type IsFinal = (block: number, head: number) => Effect.Effect<boolean>

/** How long the finalized block is cached. L1 finalizes once in 6.4 minutes. */
const finalizedCacheTtl = "2 minutes"

/** Returns the newest block that L1 cannot drop, as of a head. It is negative if none is known. */
type FinalBlock = (head: number) => Effect.Effect<number>

/**
 * Returns a function that gives the newest irreversible L1 block for a head: the finalized one, at least `replaceable`
 * blocks deep, or -1 if unknown. On a development chain, depth alone counts.
 */
export const makeFinalBlock = Effect.fnUntraced(function*(l1: L1["Service"]): Effect.fn.Return<FinalBlock> {
  if (l1.isDevelopment === true || l1.finalized === undefined) return (head) => Effect.succeed(head - replaceable)
  const finalized = yield* Effect.cachedWithTTL(Effect.orElseSucceed(l1.finalized, () => -1), finalizedCacheTtl)
  // A view that is behind the finalized block may be of a fork that has lost.
  return (head) => Effect.map(finalized, (final) => final <= head ? Math.min(final, head - replaceable) : -1)
})

export const makeIsFinal = (l1: L1["Service"]): Effect.Effect<IsFinal> =>
  Effect.map(makeFinalBlock(l1), (finalBlock) => (block, head) => {
    return block > head - replaceable ? Effect.succeed(false) : Effect.map(finalBlock(head), (final) => block <= final)
  })
