/**
 * Generates hourly base fees like Ethereum's from December 2023 to September 2024.
 *
 * The logarithm of the fee is the sum of a trend, a daily cycle and autoregressive noise. All are fitted to hourly
 * samples, whose median is 11 gwei. The two highest spikes come on top.
 */
import { drawsOf, normalDraw } from "./Draws.ts"
import { type FeeSeries, startOf } from "./FeeSeries.ts"

const hour = 3_600

/** The median around a day, in gwei. */
const trend = ([
  ["2023-12-22", 22],
  ["2024-01-26", 18],
  ["2024-02-23", 33],
  ["2024-03-02", 56],
  ["2024-03-06", 68],
  ["2024-03-13", 50],
  ["2024-03-22", 28],
  ["2024-04-10", 18],
  ["2024-05-10", 5],
  ["2024-06-05", 9],
  ["2024-06-28", 3.4],
  ["2024-07-26", 3.2],
  ["2024-08-23", 1.1],
  ["2024-09-08", 2],
  ["2024-09-27", 14]
] as const).map(([day, gwei]) => ({ at: startOf(day), level: Math.log(gwei) }))

/** The fee peaks in the afternoon of UTC. */
const cycle = { amplitude: 0.33, peakHour: 16.5 }

const noise = { deviation: 0.3, hourlyCorrelation: 0.76 }

/** A spike starts at its peak in gwei, and keeps a part of it from hour to hour. */
const spikes = [
  { at: startOf("2024-03-05") + 15 * hour, peak: 212, kept: 0.87 },
  { at: startOf("2024-04-13") + 21 * hour, peak: 581, kept: 0.48 }
]

/** The first days of the two weeks with these spikes. */
export const spikeWeeks = ["2024-03-02", "2024-04-10"] as const

/** The base fee that both spikes exceed for only a few hours, far less than a rollup's usual `proofDeadline`. */
export const lastingPeak = 150n * 10n ** 9n

const trendAt = (at: number): number => {
  const next = Math.max(trend.findIndex((point) => point.at >= at), 1)
  const before = trend[next - 1]!
  const after = trend[next]!
  return before.level + (after.level - before.level) * (at - before.at) / (after.at - before.at)
}

const cycleAt = (at: number): number => cycle.amplitude * Math.cos(2 * Math.PI * (at / hour - cycle.peakHour) / 24)

const spikeAt = (now: number): number => {
  return Math.max(...spikes.map(({ at, kept, peak }) => now < at ? 0 : peak * kept ** ((now - at) / hour)))
}

/** The seed changes only the noise. */
export const fittedFees = (seed: number): FeeSeries => {
  const draws = drawsOf(seed, "fees")
  const first = trend[0]!.at
  const last = trend.at(-1)!.at
  const { deviation, hourlyCorrelation } = noise
  let offset = 0
  return Array.from({ length: (last - first) / hour + 1 }, (_, index) => {
    const at = first + index * hour
    offset = hourlyCorrelation * offset +
      deviation * Math.sqrt(1 - hourlyCorrelation ** 2) * normalDraw(draws, index)
    const gwei = Math.max(Math.exp(trendAt(at) + cycleAt(at) + offset), spikeAt(at))
    return { at, baseFee: BigInt(Math.round(1e9 * gwei)) }
  })
}
