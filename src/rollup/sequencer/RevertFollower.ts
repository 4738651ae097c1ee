/**
 * Makes consensus certify the unsettled blocks again after L1 has reverted their checkpoints (CP-4). It belongs to
 * consensus, so it reads L1 directly and not through a prover's node.
 *
 * A rebuild cannot be undone. If L1 dropped a revert that the ledger had followed, L1 would have live checkpoints of
 * blocks that the ledger no longer has. No number of confirmations excludes that, so the follower waits for finality.
 */
import { Effect, Option, Queue, Stream } from "effect"
import { retryL1Forever } from "../../chains/l1/AwaitL1.ts"
import { L1 } from "../../chains/l1/L1.ts"
import type { SeenRevert } from "../../chains/l1/RollupState.ts"
import { finalGeneration } from "../../chains/l1/view/FinalReverts.ts"
import type { LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import type { Reverted } from "../ledger/LedgerTables.ts"
import { type Rollup, RollupView } from "../../chains/l1/RollupView.ts"
import { retry } from "../../platform/telemetry/Retry.ts"

export interface RevertFollowerOptions {
  /**
   * Makes the ledger certify the blocks after the last settled block again, or replace them. Returns `false` if the
   * ledger has already followed this revert.
   */
  readonly rebuild: (revert: Reverted) => Effect.Effect<boolean, LedgerUnavailable | RebuildRefused>
  /**
   * Confirmations that a revert needs before the ledger follows it; 1 means that it is in the newest L1 block.
   * Except on a development chain, the ledger also waits until L1 has finalized the revert's block.
   */
  readonly confirmations: number
}

/** The ledger cannot follow a revert. The message says why. Trying again does not help. */
export interface RebuildRefused {
  readonly _tag: string
  readonly message: string
}

/** Returns a key that identifies a revert by its generation, its head and the last settled block. */
const named = ({ event, tip }: SeenRevert): string => `${event.generation} ${event.head} ${tip.hash}`

/**
 * Makes the ledger follow the newest revert on L1, once that revert is final. Runs for ever. The ledger remembers which
 * ones it has followed, so a restart repeats none. Finality is read from the context's `L1`, which `layerView` provides
 * with the view.
 */
export const followReverts = Effect.fnUntraced(function*(
  options: RevertFollowerOptions
): Effect.fn.Return<never, never, RollupView> {
  const { changes } = yield* RollupView
  const l1 = Option.getOrUndefined(yield* Effect.serviceOption(L1))
  const finalized = l1?.isDevelopment === true ? undefined : l1?.finalized
  const finality = { finalized, generationAt: l1?.generationAt, confirmations: options.confirmations }
  const views = yield* Queue.sliding<Rollup>(1)

  const follow = ({ event, oldest, tip }: SeenRevert) =>
    options.rebuild({ generation: event.generation, tip, head: event.head, oldest }).pipe(
      Effect.tap((rebuilt) =>
        rebuilt
          ? Effect.logWarning(
            `L1 reverted the checkpoints after ${event.headNumber}: the blocks after ${tip.number} get new ones`
          )
          : Effect.void
      ),
      retry({
        what: "follow a revert",
        pause: "1 second",
        reportAfter: 0,
        while: ({ _tag }) => _tag === "LedgerUnavailable"
      }),
      Effect.matchEffect({
        onSuccess: () => observeIfWatched("the last revert", undefined),
        onFailure: ({ message: failure }) =>
          Effect.andThen(
            Effect.logError(failure),
            observeIfWatched("the last revert", { _tag: "StepFailing", step: "follow a revert", failure }, { after: 0 })
          )
      })
    )

  const rebuilding = Effect.gen(function*() {
    let done: string | undefined
    while (true) {
      const rollup = yield* Queue.take(views)
      // The ledger has followed the older reverts, or L1 would have had no later checkpoint to revert.
      const revert = rollup.reverts.at(-1)
      if (revert === undefined || named(revert) === done) continue
      const final = yield* retryL1Forever(finalGeneration(finality, rollup), "read L1's finalized block")
      if (final < revert.event.generation) continue
      yield* follow(revert)
      done = named(revert)
    }
  })

  const following = Stream.runForEach(changes, (view) => Queue.offer(views, view))

  yield* Effect.all([following, rebuilding], { concurrency: "unbounded" })
  return yield* Effect.never
})
