/**
 * Random fleets of unequal provers catch up after an outage of 1 to 12 hours, against the best central queue.
 *
 * The provers are those of `Fleets.ts`. They all restart, so none knows another's speed. A batch comes every minute,
 * and the chain goes on for a quarter of the outage. A latency runs until L1 has settled the batch, and leaves out the
 * outage itself, which no scheduler can shorten.
 *
 * Each fleet also plays an outage of the chain alone, after which its nodes still know each other's speeds.
 */
import { seededRandom } from "../src/devnet/ledger/SeededRandom.ts"
import type { Piece } from "../src/domain/forest/Forest.ts"
import type { Peers } from "../src/domain/planning/peers/Peers.ts"
import { Planner } from "../src/domain/planning/Planner.ts"
import { quantile } from "./BlockStream.ts"
import { drawFleet, type Fleet, workersOf } from "./Fleets.ts"
import { mergingQueue } from "./MergingQueue.ts"
import { type BlockToProve, race } from "./RaceModel.ts"
import type { Bar, BenchOptions } from "./Report.ts"

const batchTime = 60_000
const mergeUpTo = 16
const fleetsInRun = 20

/** The seconds for an update's final proof and its transaction, as in `bench busy`. L1 takes one update at a time. */
const updateTime = 108

interface Latencies {
  /** Until the first update. */
  readonly first: number
  readonly mean: number
}

export const drawBacklog = (seed: string, hours: number = 1 + seededRandom("outage", seed).integer(12)): Fleet => {
  const outage = hours * 3_600_000
  const fleet = drawFleet(seed, mergeUpTo * Math.ceil(1.25 * outage / batchTime / mergeUpTo))
  const scale = batchTime / fleet.blocks[1]!.arrivesAt
  const blocks = fleet.blocks.map((block, i) => {
    return { ...block, work: Math.round(scale * block.work), arrivesAt: Math.max(i * batchTime - outage, 0) }
  })
  return { ...fleet, blocks }
}

const latenciesOf = (blocks: ReadonlyArray<BlockToProve>, wholeAt: ReadonlyArray<number>): Latencies => {
  let last = 0
  const settledAt = wholeAt.map((at) => last = Math.max(last, at) + updateTime)
  const sum = blocks.reduce(
    (all, { arrivesAt }, i) => all + settledAt[Math.floor(i / mergeUpTo)]! - arrivesAt / 1_000,
    0
  )
  return { first: settledAt[0]!, mean: sum / blocks.length }
}

/** A planner that has timed a few proofs of each prover before the outage. */
const knowingPaces = ({ blocks, provers }: Fleet): typeof Planner =>
  class<P extends Piece> extends Planner<P> {
    constructor(...given: ConstructorParameters<typeof Planner<P>>) {
      super(...given)
      const { paces } = this.peers as Peers
      for (const [place, { prover }] of given[0].peers!.entries()) {
        const { speed } = provers[place]!
        for (const { proverGas, work } of blocks.slice(-7)) paces.proved(prover, Number(proverGas), work / speed)
      }
    }
  }

/** Returns ratios to the central queue over the k fastest workers. Each figure takes its own best k. */
export const playBacklog = (fleet: Fleet, knowsPaces = false): Latencies => {
  const { blocks, provers, seed } = fleet
  const workers = workersOf(provers)
  const queues = workers.map((_, i) => latenciesOf(blocks, mergingQueue(blocks, workers.slice(0, i + 1), mergeUpTo)))
  const speeds = provers.map(({ speed }) => speed)
  const capacities = provers.map(({ capacity }) => capacity)
  const stated = quantile(blocks.map(({ work }) => work), 0.5)
  const planners = knowsPaces ? provers.map(() => knowingPaces(fleet)) : undefined
  const machines = { capacities, speeds, stated, planners }
  const { wholeAt } = race({ seed, strategy: "rendezvous", blocks, mergeUpTo, ...machines, longestRest: 2 * batchTime })
  const own = latenciesOf(blocks, wholeAt)
  const ratioOf = (figure: keyof Latencies): number => {
    return Number((own[figure] / Math.min(...queues.map((queue) => queue[figure]))).toPrecision(3))
  }
  return { first: ratioOf("first"), mean: ratioOf("mean") }
}

export const measureBacklogs = (
  { progress, runs, seed }: BenchOptions
): { readonly bars: ReadonlyArray<Bar>; readonly details: unknown } => {
  const details = Array.from({ length: fleetsInRun * runs }, (_, i) => {
    progress(`backlog ${i + 1}`)
    const fleet = drawBacklog(`${seed}/${i}`)
    return { ...playBacklog(fleet), firstWithPaces: playBacklog(fleet, true).first }
  })
  const ninth = (figure: keyof Latencies | "firstWithPaces"): number => quantile(details.map((one) => one[figure]), 0.9)
  const bars = [
    { id: "nine backlogs of ten: first update / central queue", value: ninth("first"), unit: "x", atMost: 1.5 },
    { id: "nine backlogs of ten: mean latency / central queue", value: ninth("mean"), unit: "x", atMost: 1.15 },
    {
      id: "nine backlogs of ten, speeds known: first update / central queue",
      value: ninth("firstWithPaces"),
      unit: "x"
    }
  ]
  return { bars, details }
}
