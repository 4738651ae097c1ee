/**
 * Decides when a revert is final (CP-4). After one, a sequencer replaces blocks, and a validator signs other batches
 * for the same numbers. Neither can be undone, so no number of confirmations and no single provider's response
 * suffices.
 *
 * A revert is final when the view has it, and the registry counts it in a block that all providers report as finalized.
 */
import { Effect } from "effect"
import type { L1, L1Unavailable } from "../L1.ts"
import type { Rollup } from "../RollupView.ts"

export interface Finality {
  readonly generationAt: L1["Service"]["generationAt"] | undefined
  /** The number of L1's finalized block. Undefined if L1 finalizes none, so that only `confirmations` counts. */
  readonly finalized: L1["Service"]["finalized"]
  /** The confirmations that a revert needs as well. Default: 1, which it has in the newest block. */
  readonly confirmations?: number
}

/** The number of reverts up to an L1 block, by their logs. A snapshot does not say when those before it were. */
const loggedUpTo = ({ generation, reverts, snapshotAt = 0 }: Rollup, block: number): number =>
  snapshotAt > block ? 0 : generation - reverts.filter(({ event }) => event.at.block > block).length

/**
 * Reads how many of a view's reverts are final, so that no reorganisation can remove them. Returns 0 while the view is
 * behind L1's finalized block.
 */
export const finalGeneration = Effect.fnUntraced(function*(
  { confirmations = 1, finalized, generationAt }: Finality,
  rollup: Rollup
): Effect.fn.Return<number, L1Unavailable> {
  const stated = yield* finalized ?? Effect.succeed(rollup.block.number)
  // A view that is behind the finalized block may be of a fork that has lost.
  if (stated > rollup.block.number) return 0
  const final = Math.min(stated, rollup.block.number - confirmations + 1)
  const logged = loggedUpTo(rollup, final)
  const isBeforeSnapshot = (rollup.snapshotAt ?? 0) > final
  if (generationAt === undefined || (logged === 0 && !isBeforeSnapshot)) return logged
  return yield* generationAt(final).pipe(
    Effect.map((stored) => Math.min(stored, rollup.generation)),
    // If no provider keeps the state of that block, the view's confirmed reverts count by the blocks of their logs.
    Effect.catchIf(({ historyMissing }) => historyMissing === true, () => Effect.succeed(logged))
  )
})
