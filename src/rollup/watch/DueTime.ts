/**
 * Estimates when the oldest unsettled batch is due, by the same rule as `lignum locate`.
 */
import { Effect } from "effect"
import type { HttpClient } from "effect/http"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { askBatches, serversOf } from "../../chains/ledger/Heights.ts"
import type { Batch } from "../../domain/source/Batch.ts"
import { type Ask, estimateDueTime, fetchRecentBatches, paceOf } from "./Locate.ts"
import type { Informant } from "./OldestBlock.ts"
import type { Summary } from "./Status.ts"

/** Asks each server a second after the one before it, until one answers. */
const askServers = (join: JoinFile): Ask<unknown, HttpClient.HttpClient> => (from) =>
  Effect.raceAll(serversOf(join).map((server, index) => Effect.delay(askBatches(server, from), 1_000 * index)))

export class DueTime {
  readonly #ownBatches: Ask<unknown, never> | undefined
  #recent: ReadonlyArray<Batch> = []

  /** @param ownBatches a validator reads its own batches. Other programs ask the validators */
  constructor(ownBatches: Ask<unknown, never> | undefined) {
    this.#ownBatches = ownBatches
  }

  /** Returns the milliseconds until that batch should settle, or undefined if none waits or nothing tells. */
  readonly estimate = Effect.fnUntraced(function*(
    this: DueTime,
    summary: Summary,
    join: JoinFile,
    validators: ReadonlyArray<Informant>
  ): Effect.fn.Return<number | undefined, never, HttpClient.HttpClient> {
    const { checkpointedBlock, usualDelay } = summary.settling
    if (summary.progress.oldest === null || usualDelay === null) return undefined
    const answering = validators.flatMap(({ isSilent, report }) => isSilent ? [] : report?.newestBatch ?? [])
    const newest = Math.max(checkpointedBlock, ...answering)
    if (answering.length > 0 && this.#recent.at(-1)?.header.number !== newest) {
      const fetching = fetchRecentBatches(this.#ownBatches ?? askServers(join), newest)
      this.#recent = yield* Effect.orElseSucceed(Effect.timeout(fetching, "3 seconds"), () => this.#recent)
    }
    return estimateDueTime(newest, paceOf(this.#recent, join), join, summary)
  })
}
