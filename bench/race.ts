/**
 * Provers that share work out without talking about it first (OC-3), in virtual time, with real planners and forests;
 * see `RaceModel.ts`.
 *
 * - Races: a backlog of equal blocks. How much proving is wasted, and how long it takes over what no plan could beat,
 *   for each way to choose.
 * - Streams: blocks that arrive one by one and cost unequal amounts. How far proofs lag behind; see `Streams.ts`.
 * - Fleets: the same with provers of very unequal speed; see `Fleets.ts`.
 * - Backlogs: such fleets after an outage. How long each block waits until it settles; see `Backlogs.ts`.
 * - Led fleets: such fleets with led runs, until L1 has each update; see `LedFleets.ts`.
 */
import type { StrategyName } from "../src/domain/planning/Strategy.ts"
import { measureBacklogs } from "./Backlogs.ts"
import { measureFleets } from "./Fleets.ts"
import { measureLedFleets } from "./LedFleets.ts"
import { backlog, race, type RaceOptions, type RaceResult } from "./RaceModel.ts"
import { BadInput, type Bar, type Bench, type BenchOptions, type Measurements, median } from "./Report.ts"
import { measureStreams } from "./Streams.ts"

/** Blocks of one update on the devnet: larger proofs are of no use. */
const mergeUpTo = 16

const equal = (provers: number) => Array.from({ length: provers }, () => 1)

const named = (provers: number) => provers === 1 ? "1 prover" : `${provers} provers`

interface Case extends Omit<RaceOptions, "seed" | "strategy"> {
  readonly name: string
  readonly strategies: ReadonlyArray<StrategyName>
}

const all: ReadonlyArray<StrategyName> = ["rendezvous", "critical-path", "greedy"]
const only: ReadonlyArray<StrategyName> = ["rendezvous"]

const cases: ReadonlyArray<Case> = [
  ...[1, 2, 10].map((provers) => ({
    name: named(provers),
    strategies: all,
    capacities: equal(provers),
    blocks: backlog(1_000),
    mergeUpTo: 0
  })),
  { name: "100 provers", strategies: only, capacities: equal(100), blocks: backlog(1_000), mergeUpTo: 0 },
  // A hundred provers that prove everything hear of ten thousand proofs for a hundred blocks.
  {
    name: "100 provers, 200 blocks",
    strategies: ["rendezvous", "greedy"],
    capacities: equal(100),
    blocks: backlog(200),
    mergeUpTo: 0
  },
  ...[1, 2, 10, 100].map((provers) => ({
    name: `${named(provers)}, merges`,
    strategies: only,
    capacities: equal(provers),
    blocks: backlog(1_000),
    mergeUpTo
  })),
  { name: "10 provers, 200 blocks, merges", strategies: all, capacities: equal(10), blocks: backlog(200), mergeUpTo },
  {
    name: "capacities 1 to 4",
    strategies: only,
    capacities: equal(100).map((_, i) => 1 + i % 4),
    blocks: backlog(1_000),
    mergeUpTo: 0
  },
  {
    name: "10 of 100 die",
    strategies: only,
    capacities: equal(100),
    blocks: backlog(1_000),
    mergeUpTo: 0,
    deaths: { count: 10, at: 50_000 }
  },
  {
    name: "5 % of messages lost",
    strategies: only,
    capacities: equal(100),
    blocks: backlog(1_000),
    mergeUpTo: 0,
    loss: 50
  },
  {
    name: "a liar hints everything",
    strategies: only,
    capacities: equal(100),
    blocks: backlog(1_000),
    mergeUpTo: 0,
    liars: 1
  }
]

const rounded = (value: number) => Number(value.toPrecision(4))

/** The bars: of the default strategy, where a backlog waits for one prover or for a hundred. */
const barsOf = (name: string, results: ReadonlyArray<RaceResult>): ReadonlyArray<Bar> => {
  const waste = rounded(100 * median(results.map(({ waste }) => waste)))
  const ratio = rounded(median(results.map(({ ratio }) => ratio)))
  const bars = (atMostWaste: number, atMostRatio: number) => [
    { id: `${name}: waste`, value: waste, unit: "%", atMost: atMostWaste },
    { id: `${name}: makespan / lower bound`, value: ratio, unit: "x", atMost: atMostRatio }
  ]
  switch (name) {
    case "1 prover":
    case "1 prover, merges":
      return bars(0, 1.02)
    case "100 provers":
      return bars(10, 1.1)
    default:
      return []
  }
}

const measure = (options: BenchOptions): Measurements => {
  const { flags: { only }, progress, runs, seed } = options
  if (only !== undefined && only !== "led") throw new BadInput(`there is no part "${only}": name led`)
  const led = measureLedFleets(options)
  if (only === "led") return { bars: led.bars, details: { led: led.details } }
  const bars: Array<Bar> = []
  const races = cases.flatMap(({ name, strategies, ...options }) =>
    strategies.map((strategy) => {
      progress(`${name}, ${strategy}`)
      const results = Array.from({ length: runs }, (_, run) => race({ ...options, seed: `${seed}/${run}`, strategy }))
      if (strategy === "rendezvous") bars.push(...barsOf(name, results))
      const middle = (of: (result: RaceResult) => number) => rounded(median(results.map(of)))
      return {
        name,
        strategy,
        blocks: options.blocks.length,
        wastePercent: middle(({ waste }) => 100 * waste),
        makespanSeconds: middle(({ makespan }) => makespan),
        lowerBoundSeconds: middle(({ lowerBound }) => lowerBound),
        ratio: middle(({ ratio }) => ratio),
        leastShare: middle(({ shares }) => Math.min(...shares)),
        greatestShare: middle(({ shares }) => Math.max(...shares))
      }
    })
  )
  const streams = measureStreams(options)
  const fleets = measureFleets(options)
  const backlogs = measureBacklogs(options)
  return {
    bars: [...bars, ...streams.bars, ...fleets.bars, ...backlogs.bars, ...led.bars],
    details: { races, streams: streams.details, fleets: fleets.details, backlogs: backlogs.details, led: led.details }
  }
}

export const bench: Bench = {
  runs: 1,
  flags: { only: "one part: led" },
  measure: (options) => Promise.resolve(measure(options))
}
