/**
 * How far proofs lag behind blocks that arrive one by one, with provers that share the work, against what no scheduler
 * could beat.
 */
import type { StrategyName } from "../src/domain/planning/Strategy.ts"
import {
  allKnowing,
  blockStream,
  earliestProven,
  harshKillers,
  lagsOf,
  measuredKillers,
  quantile,
  type StreamOptions
} from "./BlockStream.ts"
import { type Lie, lies } from "./Liars.ts"
import { race, type RaceOptions } from "./RaceModel.ts"
import { type Bar, type BenchOptions, median } from "./Report.ts"

/** So many blocks for each prover, and at least so many: a stream lasts much longer than the longest proof. */
const blocksForEach = 50
const leastBlocks = 500
/** So much of the time honest provers would be busy if nothing were wasted. */
const load = 0.75

interface Case
  extends Omit<RaceOptions, "seed" | "strategy" | "blocks" | "mergeUpTo">, Pick<StreamOptions, "killers" | "pace">
{
  readonly name: string
  readonly strategy?: StrategyName
  /** The bar: lags are at most so many times what the reference has. */
  readonly atMost?: number
}

const equal = (provers: number) => Array.from({ length: provers }, () => 1)

/** Ethereum's pace: it would keep one prover and a third of another busy. */
const everySlot = (provers: number) => ({ capacities: equal(provers), pace: 12_000 })
const withKillers = (provers: number, killers = measuredKillers) => ({
  capacities: equal(provers),
  pace: { load, provers },
  killers
})
const liarsOf = (provers: number) => Math.floor(provers / 3)

const otherLies = Object.keys(lies).filter((lie): lie is Lie => lie !== "everything")

const cases: ReadonlyArray<Case> = [
  { name: "a block every 12 s, 1 prover alone", ...everySlot(1) },
  { name: "a block every 12 s, 3 provers that race", ...everySlot(3), strategy: "greedy" },
  { name: "a block every 12 s, 2 provers that share", ...everySlot(2) },
  { name: "a block every 12 s, 3 provers that share", ...everySlot(3), atMost: 1.25 },
  ...[3, 10, 30].flatMap((provers): ReadonlyArray<Case> => [
    { name: `${provers} provers`, ...withKillers(provers), atMost: 1.25 },
    {
      name: `${provers} provers, ${liarsOf(provers)} more that lie`,
      ...withKillers(provers),
      liars: liarsOf(provers),
      atMost: 1.5
    }
  ]),
  { name: "10 provers, killers of up to 100 times", ...withKillers(10, harshKillers), atMost: 1.25 },
  ...otherLies.map((lie): Case => ({ name: `10 provers, 3 more that lie: ${lie}`, ...withKillers(10), liars: 3, lie })),
  { name: "10 provers, 1 dies", ...withKillers(10), deaths: { count: 1, at: 600_000 } },
  {
    name: "10 provers, 1 hangs and says that it works",
    ...withKillers(10),
    deaths: { count: 1, at: 600_000, hangs: true }
  },
  { name: "10 provers, 5 % of messages lost", ...withKillers(10), loss: 50 },
  { name: "10 provers, messages take 5 s", ...withKillers(10), latency: 5_000 },
  {
    name: "10 provers, half of them half as fast",
    ...withKillers(10),
    pace: { load, provers: 7.5 },
    speeds: equal(10).map((_, i) => 1 / (1 + i % 2))
  }
]

const rounded = (value: number) => Number(value.toPrecision(4))

/** Of lags in seconds. */
const summary = (lags: ReadonlyArray<number>) => ({
  median: rounded(quantile(lags, 0.5)),
  p99: rounded(quantile(lags, 0.99)),
  max: rounded(quantile(lags, 1))
})

/** The best of several schedules, for each figure by itself. */
const best = (schedules: ReadonlyArray<ReadonlyArray<number>>) => {
  const summaries = schedules.map(summary)
  const least = (figure: "median" | "p99" | "max") => Math.min(...summaries.map((one) => one[figure]))
  return { median: least("median"), p99: least("p99"), max: least("max") }
}

/** Runs one case over some streams, and looks at the lags of all their blocks together. */
const measure = (
  { atMost, killers, name, pace, strategy = "rendezvous", ...options }: Case,
  seeds: ReadonlyArray<string>
) => {
  const speeds = options.speeds ?? options.capacities
  const streams = seeds.map((seed) => {
    const blocks = blockStream({ seed, blocks: Math.max(blocksForEach * speeds.length, leastBlocks), killers, pace })
    const result = race({ ...options, strategy, seed, blocks, mergeUpTo: 0 })
    const usual = (lags: ReadonlyArray<number>) => lags.filter((_, i) => !blocks[i]!.isKiller)
    const planner = lagsOf(blocks, result.provenAt)
    const schedules = allKnowing(blocks, speeds).map((provenAt) => lagsOf(blocks, provenAt).proven)
    return {
      result,
      settleable: {
        planner: planner.settleable,
        reference: [lagsOf(blocks, earliestProven(blocks, speeds)).settleable]
      },
      proven: { planner: planner.proven, reference: schedules },
      usual: { planner: usual(planner.proven), reference: schedules.map(usual) }
    }
  })
  const lagUntil = (kind: "settleable" | "proven" | "usual") => {
    const all = streams.map((stream) => stream[kind])
    return {
      planner: summary(all.flatMap(({ planner }) => planner)),
      reference: best(all[0]!.reference.map((_, i) => all.flatMap(({ reference }) => reference[i]!)))
    }
  }
  const settleable = lagUntil("settleable")
  const proven = lagUntil("proven")
  const usual = lagUntil("usual")
  const bar = (what: string, { planner, reference }: typeof proven, part: "median" | "p99"): ReadonlyArray<Bar> =>
    atMost === undefined
      ? []
      : [{
        id: `${name}: ${part} lag until ${what}`,
        value: rounded(planner[part] / reference[part]),
        unit: "x",
        atMost
      }]
  return {
    bars: [
      ...bar("settleable / least possible", settleable, "median"),
      ...bar("settleable / least possible", settleable, "p99"),
      ...bar("proven / all-knowing scheduler", proven, "median"),
      ...bar("proven / all-knowing scheduler", proven, "p99"),
      // Liars, and killers beyond all that was measured, delay some usual blocks by more: the details say by how much.
      ...(options.liars === undefined && killers !== harshKillers
        ? bar("proven, but for killers / all-knowing scheduler", usual, "p99")
        : [])
    ],
    details: {
      name,
      strategy,
      settleable,
      proven,
      provenUnlessKiller: usual,
      wastePercent: rounded(median(streams.map(({ result }) => 100 * result.waste))),
      mostProversOnOneBlock: Math.max(...streams.map(({ result }) => result.crowd))
    }
  }
}

/**
 * What has a bar is measured over three streams a run, the rest over one.
 *
 * A block is settleable when it and all before it are proven: L1 takes blocks in order, so that this is what users wait
 * for. No schedule beats the least possible lag until then. For the lag until a block's own proof there is no such
 * bound that a schedule could come near to for all blocks at once, so that it is held against the best of some
 * schedules that know all costs.
 */
export const measureStreams = ({ progress, runs, seed }: BenchOptions) => {
  const measured = cases.map((one) => {
    progress(one.name)
    return measure(
      one,
      Array.from({ length: runs * (one.atMost === undefined ? 1 : 3) }, (_, stream) => `${seed}/${stream}`)
    )
  })
  return { bars: measured.flatMap(({ bars }) => bars), details: measured.map(({ details }) => details) }
}
