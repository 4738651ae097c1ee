/**
 * Tells whether L1 can still drop a block. Depth alone does not show that, because L1 may stop finalizing.
 */
import { Effect } from "effect"
import type { L1 } from "../../../chains/l1/L1.ts"
import { replaceable } from "../../../chains/l1/view/Follower.ts"

/** @param head the newest block of the view that has shown the block */
type IsFinal = (block: number, head: number) => Effect.Effect<boolean>

/** L1 finalizes once in 6.4 minutes, and providers count requests. */
const askedEvery = "2 minutes"

export const makeIsFinal = Effect.fnUntraced(function*(l1: L1["Service"]): Effect.fn.Return<IsFinal> {
  const isDeep = (block: number, head: number): boolean => block <= head - replaceable
  if (l1.isDevelopment === true || l1.finalized === undefined) return (block, head) => Effect.succeed(isDeep(block, head))
  const finalized = yield* Effect.cachedWithTTL(Effect.orElseSucceed(l1.finalized, () => -1), askedEvery)
  // A view that is behind the finalized block may be of a fork that has lost.
  return (block, head) => isDeep(block, head) ? Effect.map(finalized, (final) => block <= final && final <= head) : Effect.succeed(false)
})
