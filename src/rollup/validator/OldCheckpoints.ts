/**
 * Reads the checkpoints that a validator has missed from L1's logs.
 *
 * A view that starts from the contracts' state knows only the newest checkpoints. But earlier ones may have ended
 * batches early (CP-6), and without them the node's blocks give other batches. The logs need no trust, because each
 * checkpoint has the id of the one before. If a gap remains, each provider is asked alone.
 */
import { Effect } from "effect"
import { eventsOf, patientReader, quickReader } from "../../chains/l1/logs/Pages.ts"
import type { L1 } from "../../chains/l1/L1.ts"
import { checkpointsIn } from "../../chains/l1/logs/Depth.ts"
import type { Rollup } from "../../chains/l1/RollupView.ts"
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

export class OldCheckpoints {
  readonly #parts: HistoryParts
  #triedAt = -Infinity

  constructor(parts: HistoryParts) {
    this.#parts = parts
  }

  /** Does nothing if the store has all checkpoints after its confirmed batch. */
  readonly fetch = Effect.fnUntraced(
    function*(this: OldCheckpoints, { block }: Rollup): Effect.fn.Return<void, StoreFault> {
      const { genesis, l1, store } = this.#parts
      /** The oldest stored checkpoint, if the store lacks the one before it. */
      const findGap = Effect.gen(function*() {
        const first = yield* store.liveAfter(store.syncStatus.confirmed.header.number)
        return first === undefined || first.parent === genesis || (yield* store.isLive(first.parent))
          ? undefined
          : first
      })
      if ((yield* uptime) < this.#triedAt + pause) return
      const together = patientReader({ events: checkpointsIn(l1), latest: l1.latest })
      const alone = (l1.eventsOfEach ?? []).map((events) => quickReader(checkpointsIn({ events })))
      for (const read of [together, ...alone]) {
        const first = yield* findGap
        if (first === undefined) return
        yield* Effect.logInfo(`reads the checkpoints before batch ${first.number} from L1's logs`)
        const seen = yield* Effect.orElseSucceed(eventsOf(read, { from: l1.deployedAt, to: block.number }), () => [])
        this.#triedAt = yield* uptime
        yield* store.addAncestors(first, seen)
      }
    }
  )
}
