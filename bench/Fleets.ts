/**
 * Random fleets of unequal provers, against the best central queue over the same machines.
 *
 * A fleet has 2 to 12 provers with 1 to 8 workers each, which need from 8 seconds to two hours for a usual block. A
 * worker is *useful* if it is at least a tenth as fast as the fastest. The load and the wasted part count only those.
 * All provers start as strangers, so the first third of the blocks is their warm-up, which has a figure of its own.
 * With merges, a lag runs from the last block of an update until the update has a single proof.
 *
 * Half of the fleets are told SP1's stated proof time of 25 minutes. Each fleet proves 900 blocks, and none falls
 * behind. The central queue is the best first-come queue, which may leave slow machines idle. An update has 16 blocks.
 */
import { type SeededRandom, seededRandom } from "../src/devnet/ledger/SeededRandom.ts"
import { allKnowing, blockStream, lagsOf, quantile } from "./BlockStream.ts"
import { mergingQueue } from "./MergingQueue.ts"
import { type BlockToProve, mergeTime, race } from "./RaceModel.ts"
import type { Bar, BenchOptions } from "./Report.ts"

export interface FleetProver {
  /** 1 is a rig that proves a usual block in 16 seconds. */
  readonly speed: number
  readonly capacity: number
}

export interface Fleet {
  readonly seed: string
  readonly provers: ReadonlyArray<FleetProver>
  readonly blocks: ReadonlyArray<BlockToProve>
  /** The blocks of an update, if proofs are merged. */
  readonly mergeUpTo?: number
}

/** Of the lags until a block can be settled, in seconds. */
interface Lags {
  readonly median: number
  readonly p99: number
  /** The longest one of the warm-up. */
  readonly warmUp: number
  /** The medians of the first and the last third. */
  readonly first: number
  readonly last: number
}

/** The first three are ratios to the best central queue. */
export interface Outcome extends Pick<Lags, "median" | "p99" | "warmUp"> {
  /** The planners' median lag, in seconds. */
  readonly lag: number
  /** The part of the useful workers' time that was spent on nothing. */
  readonly waste: number
  /** Whether the lag grows by half from the first third to the last, and ends above twice the queue's. */
  readonly fallsBehind: boolean
}

const usefulPart = 0.1

const sum = (values: ReadonlyArray<number>): number => values.reduce((all, value) => all + value, 0)

const uniform = (random: SeededRandom): number => (random.integer(2 ** 32) + 0.5) / 2 ** 32

export const drawProver = (random: SeededRandom): FleetProver => ({
  speed: 1_000 ** uniform(random) / 500,
  capacity: 1 + random.integer(8)
})

/** The speeds of all workers, the fastest first. */
export const workersOf = (provers: ReadonlyArray<FleetProver>): ReadonlyArray<number> =>
  provers.flatMap(({ capacity, speed }) => Array<number>(capacity).fill(speed)).sort((a, b) => b - a)

export const usefulOf = (workers: ReadonlyArray<number>): ReadonlyArray<number> =>
  workers.filter((speed) => speed >= usefulPart * workers[0]!)

export const drawFleet = (seed: string, blocks: number = 900): Fleet => {
  const random = seededRandom("fleets", seed)
  const provers = Array.from({ length: 2 + random.integer(11) }, () => drawProver(random)).sort((a, b) =>
    b.speed - a.speed
  )
  const pace = { load: 0.4 + 0.45 * uniform(random), provers: sum(usefulOf(workersOf(provers))) }
  return { seed, provers, blocks: blockStream({ seed, blocks, pace }) }
}

/** The same provers, at the same load with the merges. */
export const withMerges = (fleet: Fleet, mergeUpTo: number = 16): Fleet => {
  const blocks = fleet.blocks.slice(0, fleet.blocks.length - fleet.blocks.length % mergeUpTo)
  const stretch = 1 + (1 - 1 / mergeUpTo) * mergeTime * blocks.length / sum(blocks.map(({ work }) => work))
  return {
    ...fleet,
    mergeUpTo,
    blocks: blocks.map((block) => ({ ...block, arrivesAt: Math.round(stretch * block.arrivesAt) }))
  }
}

const summaryOf = (blocks: ReadonlyArray<BlockToProve>, provenAt: ReadonlyArray<number>): Lags => {
  const lags = lagsOf(blocks, provenAt).settleable
  const third = Math.floor(lags.length / 3)
  const early = lags.slice(0, third)
  const later = lags.slice(third)
  return {
    median: quantile(later, 0.5),
    p99: quantile(later, 0.99),
    warmUp: quantile(early, 1),
    first: quantile(early, 0.5),
    last: quantile(lags.slice(-third), 0.5)
  }
}

/**
 * The central queue takes blocks in their order, and uses only the k fastest workers. Each figure takes its own best k.
 *
 * @param stated the milliseconds that the manifest states for a proof
 */
export const playFleet = ({ blocks, mergeUpTo = 0, provers, seed }: Fleet, stated?: number): Outcome => {
  const workers = workersOf(provers)
  const awaited = mergeUpTo === 0 ? blocks : blocks.filter((_, i) => (i + 1) % mergeUpTo === 0)
  const queueOf = (some: ReadonlyArray<number>) =>
    mergeUpTo === 0 ? allKnowing(blocks, some)[1]! : mergingQueue(blocks, some, mergeUpTo)
  const queues = workers.map((_, i) => summaryOf(awaited, queueOf(workers.slice(0, i + 1))))
  const bestFor = (figure: keyof Lags): Lags => queues.reduce((best, one) => one[figure] < best[figure] ? one : best)
  const speeds = provers.map(({ speed }) => speed)
  const capacities = provers.map(({ capacity }) => capacity)
  const result = race({ seed, strategy: "rendezvous", blocks, mergeUpTo, capacities, speeds, stated })
  const lags = summaryOf(awaited, mergeUpTo === 0 ? result.provenAt : result.wholeAt)
  const wasted = sum(result.wastedBy.filter((_, i) => speeds[i]! >= usefulPart * workers[0]!))
  return {
    lag: lags.median,
    median: lags.median / bestFor("median").median,
    p99: lags.p99 / bestFor("p99").p99,
    warmUp: lags.warmUp / bestFor("warmUp").warmUp,
    waste: wasted / (result.makespan * usefulOf(workers).length),
    fallsBehind: lags.last > 1.5 * lags.first && lags.last > 2 * bestFor("median").last
  }
}

const fleetsInRun = 40

/** SP1's manifest states this time for a block, which is a CPU's. */
const sp1Stated = 25 * 60_000

const rounded = (value: number): number => Number(value.toPrecision(3))

/** Every other fleet has SP1's stated time. */
export const measureFleets = (
  { progress, runs, seed }: BenchOptions
): { readonly bars: ReadonlyArray<Bar>; readonly details: unknown } => {
  const played = Array.from({ length: fleetsInRun * runs }, (_, i) => {
    progress(`fleet ${i + 1}`)
    const fleet = drawFleet(`${seed}/${i}`)
    const stated = i % 2 === 0 ? undefined : sp1Stated
    const outcome = playFleet(fleet, stated)
    const further = drawProver(seededRandom("a further prover", fleet.seed))
    const withFurther = playFleet({ ...fleet, provers: [...fleet.provers, further] }, stated).lag / outcome.lag
    return { ...outcome, withFurther, withMerges: playFleet(withMerges(fleet), stated) }
  })
  const ninth = (figure: "median" | "p99" | "warmUp" | "waste" | "withFurther"): number =>
    quantile(played.map((one) => one[figure]), 0.9)
  const bars: ReadonlyArray<Bar> = [
    {
      id: "fleets that fall behind",
      value: played.filter(({ fallsBehind }) => fallsBehind).length,
      unit: "fleets",
      atMost: 0
    },
    { id: "nine fleets of ten: median lag / central queue", value: rounded(ninth("median")), unit: "x", atMost: 1.25 },
    { id: "nine fleets of ten: p99 lag / central queue", value: rounded(ninth("p99")), unit: "x", atMost: 1.5 },
    { id: "nine fleets of ten: waste", value: rounded(100 * ninth("waste")), unit: "%", atMost: 10 },
    {
      id: "nine fleets of ten: median lag with a further prover / without",
      value: rounded(ninth("withFurther")),
      unit: "x",
      atMost: 1.1
    }
  ]
  return { bars, details: { warmUp: rounded(ninth("warmUp")), fleets: played } }
}
