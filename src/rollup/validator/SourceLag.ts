/**
 * Measures how far a validator is behind its chain, in the chain's time. A batch counts only with its witness.
 */
import { Duration, Effect, Schedule, type Scope } from "effect"
import { inSeconds } from "../../domain/source/SourceChain.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import type { Source, SourceFault } from "../sources/Source.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"

export interface LagParts {
  readonly source: Source
  readonly store: BatchStore
  /** The last settled batch. */
  readonly tip: Effect.Effect<number, StoreFault>
  /** How long the batch after a number may stay open. */
  readonly blockTimeAfter: (number: number) => Duration.Duration
}

/** Measures the validator's lag, in milliseconds. */
export type LagReading = Effect.Effect<number, SourceFault | StoreFault>

/**
 * Returns how many milliseconds of the L2's time the first unsettled batch without a witness is behind the final block.
 * If there is none, it measures the newest batch, and subtracts the time that a batch may stay open.
 */
export const measureLag = ({ blockTimeAfter, source, store, tip }: LagParts): LagReading =>
  Effect.gen(function*() {
    const final = inSeconds(yield* Effect.flatMap(source.finalHeight, source.header ?? source.block))
    const { newest, oldest } = store.syncStatus
    const [missing] = source.witness === undefined ? [] : yield* store.withoutFileAfter(Math.max(yield* tip, oldest))
    const [unserved] = missing === undefined ? [] : yield* store.at(missing)
    const allowance = unserved === undefined ? Duration.toMillis(blockTimeAfter(newest.header.number)) : 0
    return Math.max(1_000 * Number(final.timestamp - (unserved ?? newest).header.timestamp) - allowance, 0)
  })

const maxLagMs = 120_000

/**
 * Measures the lag every ten seconds and raises `BatchesLate` above two minutes, until the scope closes. Returns a
 * getter of the newest lag, which is `null` if unknown. A lag above two minutes stays until a measurement succeeds.
 */
export const followLag = Effect.fnUntraced(function*(
  reading: LagReading
): Effect.fn.Return<() => number | null, never, Alarms | Scope.Scope> {
  const alarms = yield* Alarms
  let newest: number | null = null
  const measure = Effect.gen(function*() {
    const lag = yield* Effect.orElseSucceed(reading, () => null)
    // A node that fails under the load now and then must not end the alarm, here or in `watch`.
    if (lag !== null || (newest ?? 0) <= maxLagMs) newest = lag
    if (lag !== null) yield* alarms.observe("the lag", lag > maxLagMs ? { _tag: "BatchesLate", lag } : undefined)
  })
  yield* superviseLoops({ "watch of the lag": Effect.repeat(measure, Schedule.spaced("10 seconds")) })
  return () => newest
})
