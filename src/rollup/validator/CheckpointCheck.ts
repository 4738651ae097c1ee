/**
 * Compares each field of L1's checkpoints with the validator's own batches.
 *
 * L1 checks only a checkpoint's certificate. One with the right hash can still have a false state root or false totals,
 * which shows stolen keys. The validator keeps signing, because true checkpoints can follow such a one, and settle.
 */
import { Effect } from "effect"
import type { Rollup } from "../../chains/l1/RollupView.ts"
import type { Checkpoint } from "../../domain/Checkpoint.ts"
import { differences, explainDifferences, restartedAt } from "../../domain/source/SyncStatus.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"

type Finding = { readonly batch: number; readonly reason: string }

export class CheckpointCheck {
  readonly #store: BatchStore
  /** The checkpoints that have already matched. While provers are away, L1 can have thousands of unsettled ones. */
  readonly #agreed = new WeakSet<Checkpoint>()

  constructor(store: BatchStore) {
    this.#store = store
  }

  /** Raises `CheckpointDiffers` while one of L1's checkpoints differs from the own batch, and ends it otherwise. */
  compare(rollup: Rollup): Effect.Effect<void, StoreFault> {
    return Effect.flatMap(this.#firstDifference(rollup), (found) => {
      return observeIfWatched("L1's checkpoints", found && { _tag: "CheckpointDiffers", ...found })
    })
  }

  /**
   * Returns the first checkpoint, or the settled batch, that differs from the own batch. It skips batches after the
   * confirmed one, which `SourceForked` covers, and those before a restart.
   */
  readonly #firstDifference = Effect.fnUntraced(function*(
    this: CheckpointCheck,
    { behind, beyond, tip }: Rollup
  ): Effect.fn.Return<Finding | undefined, StoreFault> {
    const { syncStatus } = this.#store
    const isCompared = (number: number) =>
      restartedAt(syncStatus) <= number && number <= syncStatus.confirmed.header.number
    const [settled] = isCompared(tip.number) ? yield* this.#store.at(tip.number) : []
    if (settled !== undefined && settled.header.hash !== tip.hash) {
      const reason = explainDifferences([{ field: "blockHash", onL1: tip.hash, own: settled.header.hash }])
      return { batch: tip.number, reason: `${reason}, and L1 has settled that batch` }
    }
    for (const checkpoint of [behind, ...beyond.map((live) => live.checkpoint)]) {
      if (this.#agreed.has(checkpoint) || !isCompared(checkpoint.number)) continue
      const [own] = yield* this.#store.at(checkpoint.number)
      const found = own === undefined ? [] : differences(checkpoint, own)
      if (found.length > 0) return { batch: checkpoint.number, reason: explainDifferences(found) }
      this.#agreed.add(checkpoint)
    }
    return undefined
  })
}
