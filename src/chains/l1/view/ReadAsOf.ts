/**
 * Reads state as of an L1 block that may be the newest.
 *
 * While anvil mines, it answers a question about its newest block from the state of the next one, whether the block is
 * specified by number or by hash. Its answers about older blocks are right.
 */
import { Effect, Option } from "effect"
import type { L1, L1Block, L1Unavailable } from "../L1.ts"

/** Checks whether L1 already has the block after this one. */
const hasNextBlock = (l1: L1["Service"], { number }: L1Block) => Effect.map(l1.block(number + 1), Option.isSome)

/** Reads state as of a block, and reads it again if L1 may have made the next block meanwhile. */
export const readAsOf = Effect.fnUntraced(function*<A, E>(
  l1: L1["Service"],
  block: L1Block,
  read: Effect.Effect<A, E>
): Effect.fn.Return<A, E | L1Unavailable> {
  const answer = yield* read
  return (yield* hasNextBlock(l1, block)) ? yield* read : answer
})
