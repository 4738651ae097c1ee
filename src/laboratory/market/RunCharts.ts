/**
 * Charts of a team's own runs: L1's fees, and how long the rollup's users wait.
 */
import { Array } from "effect"
import type { CaseAnswer, Course, Findings } from "./Answer.ts"
import type { Sample } from "./Books.ts"
import type { Chart, Line } from "./Chart.ts"

const mostPoints = 168

/**
 * Cuts a run into equal parts. Each is drawn with its highest value: the lag falls to nothing at every update, so
 * single samples would draw noise, and miss spikes.
 */
const partsOf = (samples: ReadonlyArray<Sample>): ReadonlyArray<Array.NonEmptyReadonlyArray<Sample>> => {
  return Array.chunksOf(samples, Math.ceil(samples.length / mostPoints))
}

const lineOf = (label: string, samples: ReadonlyArray<Sample>, valueOf: (sample: Sample) => number): Line => {
  return { label, values: partsOf(samples).map((part) => Math.max(...part.map(valueOf))) }
}

const levelOf = (label: string, samples: ReadonlyArray<Sample>, value: number): Line => {
  return { ...lineOf(label, samples, () => value), isDashed: true }
}

const unitFor = (seconds: number): readonly [name: string, seconds: number] => {
  if (seconds > 3 * 86_400) return ["days", 86_400]
  return seconds > 7_200 ? ["hours", 3_600] : ["minutes", 60]
}

const timeAxis = (samples: ReadonlyArray<Sample>): Chart["x"] => {
  const [name, size] = unitFor(samples.at(-1)?.second ?? 0)
  return { label: `${name} since the start`, values: partsOf(samples).map(([{ second }]) => second / size) }
}

const feeChart = ({ name, values: { highestBaseFee } }: CaseAnswer, { samples }: Course): Chart => ({
  title: `L1's base fee, ${name}`,
  x: timeAxis(samples),
  y: { label: "gwei" },
  lines: [
    lineOf("base fee", samples, ({ baseFee }) => Number(baseFee) / 1e9),
    ...highestBaseFee === 0n ? [] : [levelOf("your highestBaseFee", samples, Number(highestBaseFee) / 1e9)]
  ]
})

const lagChart = ({ allowedWait, longestWait, name }: CaseAnswer, { changed, samples }: Course): Chart => {
  const [unit, size] = unitFor(Math.max(longestWait, allowedWait))
  return {
    title: `Settlement latency, ${name}`,
    x: timeAxis(samples),
    y: { label: `age of the oldest unsettled block, ${unit}` },
    lines: [
      lineOf("your rollup", samples, ({ lag }) => lag / size),
      levelOf("late above this", samples, allowedWait / size),
      ...changed === undefined ? [] : [lineOf("with the changes", changed, ({ lag }) => lag / size)]
    ]
  }
}

/** A constant base fee gets no chart. */
export const runCharts = ({ answer, courses }: Findings): ReadonlyArray<Chart> =>
  Array.zip(answer.cases, courses).flatMap(([result, course]) => {
    const varies = new Set(course.samples.map(({ baseFee }) => baseFee)).size > 1
    return [...varies ? [feeChart(result, course)] : [], lagChart(result, course)]
  })
