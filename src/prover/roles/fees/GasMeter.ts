/**
 * Measures the settlement gas for quotes from L1's receipts (FM-5). It reads L1 only when quotes are requested.
 */
import { Effect, Fiber } from "effect"
import { L1 } from "../../../chains/l1/L1.ts"
import { measuredGas, noSamples } from "../../../domain/fees/MeasuredGas.ts"
import type { SettlementGas } from "../../../domain/fees/Quote.ts"
import { uptime } from "../../../platform/time/Uptime.ts"

/**
 * How long a measurement is used, in milliseconds. The time doubles, because a new rollup soon has its first samples.
 */
const firstAge = 5_000
const longestAge = 10 * 60_000

/** How long a quote waits for a measurement. A slower one serves the next quote. */
const quoteWaits = "1 second"

/**
 * Returns an effect with the newest figures. Until L1 shows an update or a checkpoint, they are the configured ones.
 */
export const makeGasMeter = Effect.fnUntraced(function*(configured: SettlementGas) {
  const l1 = yield* L1
  const scope = yield* Effect.scope
  const meter = { gas: configured, measuredAt: -Infinity, usedFor: firstAge / 2 }
  const measure = Effect.map(Effect.orElseSucceed(l1.recentGas, () => noSamples), (samples) => {
    meter.gas = measuredGas(meter.gas, samples)
  })
  return Effect.gen(function*() {
    const now = yield* uptime
    if (now - meter.measuredAt >= meter.usedFor) {
      meter.measuredAt = now
      meter.usedFor = Math.min(2 * meter.usedFor, longestAge)
      yield* Effect.timeoutOption(Fiber.await(yield* Effect.forkIn(measure, scope)), quoteWaits)
    }
    return meter.gas
  })
})
