/**
 * Samples a chain's traffic. The newest minutes alone could be a night's lull, so the sample spans a day if it can.
 */
import { Effect } from "effect"
import type { GasSchedule } from "../../domain/source/Surcharge.ts"
import type { Traffic } from "../../domain/source/Traffic.ts"
import { day } from "../../domain/SpanText.ts"
import { waitingFor } from "../../platform/telemetry/NamedWaits.ts"
import { metered } from "./Metered.ts"
import { behind, down, type Source, type SourceFault } from "./Source.ts"

const samples = 100

/** Jitters the sampled heights. Evenly spaced ones could all hit, or all miss, a load that comes every tenth block. */
const goldenRatio = (1 + Math.sqrt(5)) / 2

/** Measures the mean block time in milliseconds, and the gas of up to 100 of the last `maxSpan` final blocks. */
const sample = Effect.fnUntraced(
  function*(source: Source, final: number, maxSpan: number): Effect.fn.Return<Traffic, SourceFault> {
    // The time of block 0 is often arbitrary.
    const span = Math.min(Math.ceil(maxSpan), final - 1)
    const seconds = span < 1
      ? 0n
      : (yield* source.block(final)).timestamp - (yield* source.block(final - span)).timestamp
    if (seconds <= 0n) return yield* behind("the chain has too few final blocks")
    const length = Math.min(span, samples)
    const heights = Array.from({ length }, (_, i) => final - Math.floor((i + i * goldenRatio % 1) * span / length))
    const blocks = yield* Effect.forEach(heights.toReversed(), (height) => source.block(height), { concurrency: 4 })
    return { blockTime: Math.ceil(1_000 * Number(seconds) / span), gas: blocks.map(({ gas }) => Number(gas)) }
  }
)

/** Samples the last day's traffic, or only the newest blocks if that fails. Times out after two minutes. */
const sampleDay = Effect.fnUntraced(function*(source: Source): Effect.fn.Return<Traffic, SourceFault> {
  const final = yield* source.finalHeight
  const recent = yield* sample(source, final, samples)
  const blocksADay = day / recent.blockTime
  if (Math.min(final - 1, blocksADay) <= samples) return recent
  // A pruned node has only the recent blocks.
  return yield* Effect.orElseSucceed(sample(source, final, blocksADay), () => recent)
}, Effect.timeoutOrElse({ duration: "2 minutes", orElse: () => Effect.fail(down("the node is too slow")) }))

/**
 * Samples the L2's block time and gas. If sampling with a schedule fails, it samples again without surcharges. The
 * checks of the source report a node that cannot count them.
 */
export const measureTraffic = (source: Source, schedule?: GasSchedule): Effect.Effect<Traffic, SourceFault> =>
  Effect.catchIf(sampleDay(metered(source, schedule)), () => schedule !== undefined, () => sampleDay(source)).pipe(
    waitingFor("the L2 node")
  )
