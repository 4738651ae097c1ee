/**
 * Compares the vault's balances with its events, both as of the same L1 block.
 *
 * While anvil mines, it answers a question about its newest block from the state of the next one,
 * whether the block is named by number or by hash. Its answers about older blocks are right. So
 * an answer counts as a difference only if L1 repeats it after the next block is complete.
 */
import { Effect, Option } from "effect"
import { compareBooks, type Difference } from "../../../domain/contracts/Audit.ts"
import type { L1, L1Block, L1Unavailable } from "../L1.ts"
import type { RollupState } from "../RollupState.ts"

/** The time in which L1 completes a block whose state it has already shown. */
const miningTime = "2 seconds"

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

/** Where the vault differs from the books of a view. It takes one question if they agree. */
export const compareVault = Effect.fnUntraced(function*(
  l1: L1["Service"],
  { block, books, own }: Pick<RollupState, "books" | "own"> & { readonly block: L1Block }
): Effect.fn.Return<ReadonlyArray<Difference>, L1Unavailable> {
  const compare = Effect.map(
    Effect.suspend(() => l1.balances(block)),
    (balances) => compareBooks(books, own.credited - own.claimed, balances)
  )
  if ((yield* compare).length === 0) return []
  if (!(yield* hasNextBlock(l1, block))) yield* Effect.sleep(miningTime)
  return yield* compare
})
