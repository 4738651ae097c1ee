/**
 * Deletes data from the store once L1 has settled it for good.
 */
import { Effect, Stream } from "effect"
import type { BlockNumber } from "../../../domain/Amount.ts"
import { replaceable } from "../../../chains/l1/view/Follower.ts"
import { Store } from "../../store/Store.ts"
import { type Rollup, RollupView } from "../../../chains/l1/RollupView.ts"

/** An update that may still get a redundant proof, or that L1 may still drop in a reorganisation. */
interface OpenUpdate {
  readonly to: BlockNumber
  readonly block: number
  readonly timestamp: bigint
}

/**
 * Splits the updates of a view. Returns those that are still open, oldest first, and the last block of the newest
 * closed one.
 *
 * @param open the updates that were open as of the previous view, because a view lists only the newest updates
 */
export const closeUpdates = (
  open: ReadonlyArray<OpenUpdate>,
  { block, updates }: Pick<Rollup, "block" | "updates">,
  redundancyWindow: number
) => {
  const listed = updates.map(({ event: { at, to } }): OpenUpdate => ({
    to: to.number,
    block: at.block,
    timestamp: at.timestamp
  }))
  const all = [...open.filter(({ to }) => to < (listed[0]?.to ?? 0)), ...listed]
  // A redundant proof may be included in the last second of the window, and L1 may still drop the block that contains
  // it (RW-4).
  const isOver = (update: OpenUpdate) =>
    update.block <= block.number - replaceable && update.timestamp + BigInt(redundancyWindow) < block.timestamp
  const firstOpen = all.findIndex((update) => !isOver(update))
  const over = firstOpen < 0 ? all.length : firstOpen
  return { open: all.slice(over), settled: all[over - 1]?.to }
}

/** Prunes settled data from the store, in small steps, for as long as it runs. */
export const pruneBehind = (redundancyWindow: number): Effect.Effect<void, never, RollupView | Store> =>
  Effect.gen(function*() {
    const { changes } = yield* RollupView
    const store = yield* Store
    let open: ReadonlyArray<OpenUpdate> = []
    yield* Stream.runForEach(Stream.buffer(changes, { capacity: 1, strategy: "sliding" }), (rollup) => {
      const closed = closeUpdates(open, rollup, redundancyWindow)
      open = closed.open
      const { settled } = closed
      if (settled === undefined) return Effect.void
      // Pauses between steps, so that other roles can use the database.
      return Effect.repeat(Effect.delay(store.prune(settled), "20 millis"), { while: (more) => more })
    })
  })
