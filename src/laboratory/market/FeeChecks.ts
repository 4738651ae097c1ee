/**
 * Checks recorded base fees as a series.
 *
 * Every cell of a file can be valid while the file means something else: two chains, gwei under a heading in wei, or
 * weeks without a row. A run on such fees calls a rollup live that is not. Any of these can also be intended, so the
 * checks warn, and refuse nothing.
 */
import { Array } from "effect"
import { lowestBaseFee } from "../../rollup/config/MarketTerms.ts"
import { type FeeSample, type FeeSeries, type Period, peakOf, samplesIn, spreadOf } from "./FeeSeries.ts"
import type { FeeFile } from "./Recordings.ts"
import { counted, dayOf, feeOf, minuteOf, quoted, timeOf } from "./Wording.ts"

/** Returns the rest of a sentence that begins with the file's name, or nothing if all is well. */
type Check = (file: FeeFile, run: Period) => string | undefined

const hour = 3_600
const day = 86_400

type Step = readonly [FeeSample, FeeSample]

const stepsOf = (series: FeeSeries): ReadonlyArray<Step> => Array.zip(series, series.slice(1))

const usualStep = (series: FeeSeries): number => {
  return series.length < 2 ? 0 : spreadOf(stepsOf(series).map(([before, after]) => after.at - before.at)).median
}

const differsBy = (factor: bigint) => ([{ baseFee: a }, { baseFee: b }]: Step): boolean => {
  return a > factor * b || b > factor * a
}

/** Headings do not tell which of two columns is L1's, or which percentile the user means. */
export const rivalColumns = (file: Pick<FeeFile, "columns" | "rivals">, flag: string): string | undefined => {
  if (file.rivals.length === 0) return undefined
  return `also has ${quoted(file.rivals)}, and the simulation takes ${quoted(file.columns.slice(-1))}: ` +
    `choose with ${flag}.`
}

const rivalFees: Check = (file) => rivalColumns(file, "--fee-column")

const foreignChains: Check = ({ chain, chains }) => {
  if (chain !== undefined || chains.every((name) => name === "")) return undefined
  return `${chains.length > 1 ? "mixes the chains" : "has only the chain"} ${quoted(chains)}: choose L1 with --chain.`
}

/** Spreadsheets drop the seconds, so that the blocks of a minute share a time. Such fees hardly differ. */
const repeatedTimes: Check = ({ rows }) => {
  const times = Array.groupBy(stepsOf(rows).filter(([a, b]) => a.at === b.at), ([{ at }]) => `${at}`)
  const extremes = Object.values(times).map((steps) => [steps[0][0], steps.at(-1)![1]] as const)
  const conflicts = extremes.filter(differsBy(2n))
  if (conflicts[0] === undefined) return undefined
  const [low, high] = conflicts[0]
  return `has different fees for ${counted(conflicts.length, "time")}, such as ${feeOf(low.baseFee)} and ` +
    `${feeOf(high.baseFee)} at ${minuteOf(low.at)}. The simulation takes the highest. ` +
    "Keep the rows of one chain, or name a finer column with --time-column."
}

const jumps: Check = ({ series }) => {
  const steps = stepsOf(series.filter(({ baseFee }) => baseFee > 0n))
  const large = steps.filter(differsBy(10n))
  const jump = large.length > Math.max(steps.length / 5, 3) ? large[0] : large.find(differsBy(1_000n))
  if (jump === undefined) return undefined
  return `jumps from ${feeOf(jump[0].baseFee)} to ${feeOf(jump[1].baseFee)} at ${minuteOf(jump[1].at)}. ` +
    "Check that all rows are of one chain, and in one unit."
}

/** The advice follows a file's highest fee, so one lost decimal mark would set a value that can never change. */
const strayPeak: Check = ({ series }) => {
  const peak = peakOf(series)
  const others = series.filter((sample) => sample !== peak)
  if (others.length < 10 || peak.baseFee <= 20n * peakOf(others).baseFee) return undefined
  return `has one fee of ${feeOf(peak.baseFee)} at ${minuteOf(peak.at)}, and no other above ` +
    `${feeOf(peakOf(others).baseFee)}. The advice follows the highest fee, so correct that row if it is a mistake.`
}

const wrongUnit: Check = ({ series }, run) => {
  const { median } = spreadOf(series.map(({ baseFee }) => baseFee))
  if (median < lowestBaseFee || median > 2_000n * 10n ** 9n) {
    return `has a median fee of ${feeOf(median)}, which is far from Ethereum's fees. ` +
      "If the unit is wrong, state it with --fee-unit."
  }
  const free = samplesIn(series, run).filter(({ baseFee }) => baseFee < lowestBaseFee)
  if (free[0] === undefined) return undefined
  return `has ${counted(free.length, "fee")} near 0 in the simulation, the first at ${minuteOf(free[0].at)}. ` +
    "Remove rows that stand for missing values, or choose other days with --from."
}

const gaps: Check = ({ series }, run) => {
  const inRun = samplesIn(series, run).map(({ at }) => at)
  const times = [Math.min(run.from, inRun[0]!), ...inRun, series.find(({ at }) => at >= run.to)?.at ?? run.to]
  const allowed = Math.min(Math.max(6 * usualStep(series), hour), 2 * day)
  const gap = Array.zip(times, times.slice(1)).find(([from, to]) => to - from > allowed)
  if (gap === undefined) return undefined
  return `has no fee for ${timeOf(gap[1] - gap[0])} after ${minuteOf(gap[0])}, ` +
    "so the simulation keeps one fee meanwhile. " +
    "Add the rows, or change --from or --duration."
}

const otherChains: Check = ({ chain, chains }) => {
  if (chain === undefined || chains.length < 2) return undefined
  return `has the chains ${quoted(chains)}. The simulation takes ${quoted([chain])}, and --chain chooses another.`
}

const outlined: Check = ({ all, rows }) => {
  if (rows.length === all.length) return undefined
  return `has ${
    counted(all.length, "row")
  }. The simulation uses all, and the figures about the file come from a sample.`
}

const coarseSteps: Check = ({ series }) => {
  const step = usualStep(series)
  return step < 6 * hour ? undefined : `has one fee in ${timeOf(step)}, which hides shorter spikes.`
}

const missedPeak: Check = ({ series }, run) => {
  const { at, baseFee } = peakOf(series)
  if (4n * baseFee <= 5n * peakOf(samplesIn(series, run)).baseFee) return undefined
  return `has its highest fee, ${feeOf(baseFee)}, on ${dayOf(at)}, outside the simulation: ` +
    "--from and --duration move it."
}

const findingsOf = (checks: ReadonlyArray<Check>) => (file: FeeFile, run: Period): ReadonlyArray<string> => {
  return checks.flatMap((check) => check(file, run) ?? [])
}

/** Signs that the run does not have the fees that the user means. */
export const feeWarnings = findingsOf([rivalFees, foreignChains, repeatedTimes, jumps, strayPeak, wrongUnit, gaps])

/** What the run does not see of a sound file. */
export const feeNotes = findingsOf([otherChains, outlined, coarseSteps, missedPeak])
