/**
 * Stores the witness of each unproven batch as soon as the batch exists.
 *
 * A witness that was made only on request could come too late, because nodes soon delete the state
 * that it needs. And strangers could keep the node executing old blocks.
 */
import { Array, Effect, Result, SubscriptionRef } from "effect"
import type { Batch } from "../../domain/source/Batch.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { Wakeup } from "../../platform/time/Wakeup.ts"
import type { WitnessFolder } from "../ledger/WitnessFolder.ts"
import { forked, type Source } from "../sources/Source.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"
import { keptBatches } from "./PeerCopy.ts"

export interface WitnessParts {
  readonly source: Source
  readonly store: BatchStore
  readonly folder: WitnessFolder
  /** The number of the last proven batch. */
  readonly tip: Effect.Effect<number>
}

/** The milliseconds until a witness that failed is tried again, and until an idle maker looks at the tip. */
const retryAfter = 10_000
/** The milliseconds after a failure until the next batch is tried. */
const pause = 200

const storeWitness = Effect.fnUntraced(function*(
  { folder, source, store }: WitnessParts,
  parent: Batch,
  batch: Batch
): Effect.fn.Return<void, StoreFault | { readonly reason: string }> {
  const blocks = yield* Effect.forEach(Array.range(parent.height + 1, batch.height), source.block)
  const hashes = [parent.header.transactionsRoot, ...blocks.map(({ hash }) => hash)]
  const isOfBatch = blocks.every(({ parentHash }, i) => parentHash === hashes[i]) && hashes.at(-1) === batch.header.transactionsRoot
  if (!isOfBatch) return yield* forked("it has other blocks")
  yield* store.putFile(batch, yield* folder.put(batch.header.number, source.witness!(blocks)))
})

export const makeWitnesses = Effect.fnUntraced(function*(parts: WitnessParts): Effect.fn.Return<never, StoreFault> {
  const { folder, store } = parts
  /** When each batch failed last, the longest ago first. New batches go before them. */
  const failed = new Map<number, number>()
  let tip = 0
  const round = Effect.gen(function*() {
    const proven = yield* parts.tip
    if (proven !== tip) yield* folder.forgetBefore((tip = proven) - keptBatches)
    const missing = new Set(yield* store.withoutFileAfter(Math.max(tip, store.standing.oldest)))
    for (const number of failed.keys()) if (!missing.delete(number)) failed.delete(number)
    if (failed.size === 0) yield* observeIfWatched("witnesses", undefined)

    const now = yield* uptime
    const [number = [...failed].find(([, at]) => now >= at + retryAfter)?.[0]] = missing
    if (number === undefined) return Math.min(now, ...failed.values()) + retryAfter - now
    const [parent, batch] = yield* store.at(number - 1, number)
    const made = parent && batch && (yield* Effect.result(storeWitness(parts, parent, batch)))
    if (made === undefined) return pause
    if (Result.isSuccess(made)) return 0
    failed.delete(number)
    failed.set(number, now)
    const reason = `batch ${number}: ${made.failure.reason}`
    yield* observeIfWatched("witnesses", { _tag: "WitnessMissing", reason }, { isSample: true })
    return pause
  })
  const wakeup = new Wakeup()
  const batches = Effect.andThen(wakeup.follow(SubscriptionRef.changes(store.made)), Effect.never)
  return yield* Effect.raceFirst(batches, wakeup.loop(round))
})
