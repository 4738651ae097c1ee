/**
 * Reads the checkpoints that a validator has missed from L1's logs.
 *
 * A view that starts from the contracts' state knows only the newest checkpoints. But earlier ones may have ended
 * batches early (CP-6), and without them the node's blocks give other batches. The logs need no trust, because each
 * checkpoint has the id of the one before. If a gap remains, each provider is asked alone.
 *
 * The search goes backwards, and ends at the first stored checkpoint. So it needs only the logs of the time that the
 * validator has missed, however old the rollup is.
 */
import { Effect } from "effect"
import type { CheckpointRegistered } from "../../chains/l1/logs/Events.ts"
import { collectEvents, type PageReader, retryingPageReader, quickReader } from "../../chains/l1/logs/Pages.ts"
import type { L1 } from "../../chains/l1/L1.ts"
import { checkpointsIn } from "../../chains/l1/logs/LogRetention.ts"
import { widths } from "../../chains/l1/logs/PageSize.ts"
import type { Rollup } from "../../chains/l1/RollupView.ts"
import type { Checkpoint } from "../../domain/Checkpoint.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"

export interface HistoryParts {
  readonly l1: Pick<L1["Service"], "deployedAt" | "events" | "eventsOfEach" | "latest">
  readonly store: BatchStore
  /** The id of the genesis checkpoint. */
  readonly genesis: string
}

/** The milliseconds between two attempts. A provider that has dropped the logs will not get them back. */
const pause = 600_000

const blocksPerStep = widths[0]

export class OldCheckpoints {
  readonly #parts: HistoryParts
  #triedAt = -Infinity

  constructor(parts: HistoryParts) {
    this.#parts = parts
  }

  /**
   * Reads the missing checkpoints from L1's logs into the store, at most every ten minutes. Does nothing if the store
   * has all checkpoints after its confirmed batch.
   */
  readonly fetch = Effect.fnUntraced(
    function*(this: OldCheckpoints, { block }: Rollup): Effect.fn.Return<void, StoreFault> {
      const { l1 } = this.#parts
      if ((yield* uptime) < this.#triedAt + pause) return
      const together = retryingPageReader({ events: checkpointsIn(l1), latest: l1.latest })
      const alone = (l1.eventsOfEach ?? []).map((events) => quickReader(checkpointsIn({ events })))
      for (const read of [together, ...alone]) {
        const first = yield* this.#findGap()
        if (first === undefined) return
        yield* Effect.logInfo(`reads the checkpoints before batch ${first.number} from L1's logs`)
        yield* this.#searchBackwards(read, block.number)
        this.#triedAt = yield* uptime
      }
    }
  )

  /** Returns the oldest stored checkpoint after the confirmed batch, if the store lacks the one before it. */
  readonly #findGap = Effect.fnUntraced(
    function*(this: OldCheckpoints): Effect.fn.Return<Checkpoint | undefined, StoreFault> {
      const { genesis, store } = this.#parts
      const first = yield* store.liveAfter(store.syncStatus.confirmed.header.number)
      const isWhole = first === undefined || first.parent === genesis || (yield* store.isLive(first.parent))
      return isWhole ? undefined : first
    }
  )

  /** Stores the missing checkpoints, newest first, until the gap is closed or the reader cannot close it. */
  readonly #searchBackwards = Effect.fnUntraced(function*(
    this: OldCheckpoints,
    read: PageReader<CheckpointRegistered>,
    newestBlock: number
  ): Effect.fn.Return<void, StoreFault> {
    const { l1: { deployedAt }, store } = this.#parts
    for (let to = newestBlock; to >= deployedAt; to -= blocksPerStep) {
      const first = yield* this.#findGap()
      if (first === undefined) return
      const range = { from: Math.max(to - blocksPerStep + 1, deployedAt), to }
      const seen = yield* Effect.orElseSucceed(collectEvents(read, range), () => undefined)
      if (seen === undefined) return
      const oldest = seen.at(0)?.checkpoint
      const isPastGap = oldest !== undefined && oldest.number < first.number && (yield* store.hasCheckpoint(oldest.id))
      yield* store.addAncestors(first, seen)
      if (isPastGap) return
    }
  })
}
