/**
 * Makes consensus certify the unproven blocks again after L1 has reverted their checkpoints (CP-4). It belongs to consensus, so it reads L1 directly
 * and not through a prover's node.
 */
import { Effect, Queue, Stream } from "effect"
import type { SeenRevert } from "../chains/l1/RollupState.ts"
import type { LedgerUnavailable } from "../chains/ledger/LedgerSource.ts"
import type { Reverted } from "./ledger/LedgerTables.ts"
import { RollupView } from "../chains/l1/RollupView.ts"
import { retry } from "../platform/telemetry/Retry.ts"

export interface RevertFollowerOptions {
  /**
   * Makes the ledger certify the blocks after the proven tip again, or replace them. Returns `false` if the ledger has already followed this
   * revert.
   */
  readonly rebuild: (revert: Reverted) => Effect.Effect<boolean, LedgerUnavailable | RebuildRefused>
  /**
   * Confirmations that a revert needs before the ledger follows it; 1 means that it is in the newest L1 block.
   *
   * Choose a number above the depth of any L1 reorganisation, because a rebuild cannot be undone. If L1 dropped a revert that the ledger
   * had followed, L1 would have live checkpoints of blocks that the ledger no longer has. It would refuse the ledger's new checkpoints
   * until the old ones are reverted again, which any account can do. If the old blocks were proven instead, the ledger would have to be
   * restored from a copy.
   */
  readonly confirmations: number
}

/** The ledger cannot follow a revert. The message says why. Trying again does not help. */
export interface RebuildRefused {
  readonly _tag: string
  readonly message: string
}

const named = ({ event, tip }: SeenRevert): string => `${event.generation} ${event.head} ${tip.hash}`

/** Makes the ledger follow every revert on L1, in order. The ledger remembers which ones it has followed, so a restart repeats none. */
export const followReverts = Effect.fnUntraced(function*(
  options: RevertFollowerOptions
): Effect.fn.Return<never, never, RollupView> {
  const { changes } = yield* RollupView
  const confirmed = yield* Queue.sliding<ReadonlyArray<SeenRevert>>(1)

  const follow = ({ event, oldest, tip }: SeenRevert) =>
    options.rebuild({ generation: event.generation, tip, head: event.head, oldest }).pipe(
      Effect.tap((rebuilt) =>
        rebuilt ? Effect.logWarning(`L1 reverted the checkpoints after ${event.headNumber}: the blocks after ${tip.number} get new ones`) : Effect.void
      ),
      retry({ what: "follow a revert", pause: "1 second", reportAfter: 0, while: ({ _tag }) => _tag === "LedgerUnavailable" }),
      Effect.catch((error) => Effect.logError(error.message))
    )

  const rebuilding = Effect.gen(function*() {
    let done = ""
    while (true) {
      const reverts = yield* Queue.take(confirmed)
      const all = reverts.map(named).join()
      if (all === done) continue
      yield* Effect.forEach(reverts, follow, { discard: true })
      done = all
    }
  })

  const following = Stream.runForEach(
    changes,
    ({ block, reverts }) => Queue.offer(confirmed, reverts.filter(({ event }) => block.number - event.at.block + 1 >= options.confirmations))
  )

  yield* Effect.all([following, rebuilding], { concurrency: "unbounded" })
  return yield* Effect.never
})
