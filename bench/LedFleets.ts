/**
 * Random fleets of unequal provers on the manual's sample chain, with led runs and the values that `configure` writes,
 * against the best central queue over the same machines. `led/play.ts` has the model.
 *
 * The provers are those of `Fleets.ts`. A fleet's useful workers have at least 1.3 times the capacity that the chain
 * needs, and all of them at most 3 times. A latency runs from a batch until L1 has its update. Half of it is the
 * filling of the run, which no fleet changes. So the *delay* after a run's last batch is reported too. The first run is
 * left out.
 */
import { seededRandom } from "../src/devnet/ledger/SeededRandom.ts"
import { provers, varied } from "../src/laboratory/market/Experiments.ts"
import { type Market, marketOf } from "../src/laboratory/market/Market.ts"
import { slot } from "../src/laboratory/market/pure/PureChain.ts"
import { quantile } from "./BlockStream.ts"
import { drawProver, type FleetProver, usefulOf, workersOf } from "./Fleets.ts"
import { playPlanners } from "./led/play.ts"
import { type Chain, configured, sampleChain, sampleSpeed } from "./market/configured.ts"
import { usualSetting } from "./market/usual.ts"
import { mergingQueue } from "./MergingQueue.ts"
import type { Bar, BenchOptions } from "./Report.ts"

/** The workers at the planned speed that the chain keeps busy. */
const neededWorkers = 5.65

const fleetsInRun = 20

const sum = (values: ReadonlyArray<number>): number => values.reduce((all, value) => all + value, 0)

const drawFleet = (seed: string): ReadonlyArray<FleetProver> => {
  const random = seededRandom("led fleets", seed)
  while (true) {
    const fleet = Array.from({ length: 2 + random.integer(11) }, () => drawProver(random))
    const workers = workersOf(fleet)
    if (sum(usefulOf(workers)) >= 1.3 * neededWorkers && sum(workers) <= 3 * neededWorkers) return fleet
  }
}

export const marketFor = (
  fleet: ReadonlyArray<FleetProver>,
  hours: number,
  seed: number,
  chain: Chain = sampleChain
): Market => {
  const setting = configured(usualSetting(seed), true, sampleSpeed, chain)
  const groups = fleet.map(({ capacity, speed }, i) => provers(setting, 1, { name: `${i}`, workers: capacity, speed }))
  return marketOf(
    varied(setting, { hours, baseFee: 1, provers: [groups[0]!, ...groups.slice(1)], demand: { spread: 0.3 } })
  )
}

/** In seconds. */
interface Latency {
  readonly median: number
  readonly delay: number
  readonly longest: number
}

/** The runs that end at least a quarter of an hour before the play. */
const runsIn = ({ blockTime, seconds, terms }: Market): number => {
  return Math.floor((seconds - 900) / blockTime / terms.settling.blocksPerUpdate)
}

const latencyOf = (market: Market, settledAt: ReadonlyArray<number>): Latency => {
  const size = market.terms.settling.blocksPerUpdate
  const batches = Array.from({ length: (runsIn(market) - 1) * size }, (_, i) => size + 1 + i)
  const waitOf = (batch: number): number =>
    (settledAt[Math.ceil(batch / size) - 1] ?? market.seconds) - market.madeAt(batch)
  const delays = batches.filter((batch) => batch % size === 0).map(waitOf)
  const waits = batches.map(waitOf)
  return { median: quantile(waits, 0.5), delay: quantile(delays, 0.5), longest: quantile(waits, 1) }
}

/** The fastest worker makes each final proof, and waits for no checkpoint. */
const queueOver = (market: Market, workers: ReadonlyArray<number>): Latency => {
  const { demand, encodeTime = 0, madeAt, mergeTime, provingTime, rollup, terms } = market
  const size = terms.settling.blocksPerUpdate
  const blocks = Array.from({ length: (runsIn(market) + 1) * size }, (_, i) => {
    const proverGas = demand(i + 1, rollup.price.floor)
    return { arrivesAt: 1_000 * madeAt(i + 1), proverGas, work: 1_000 * provingTime(i + 1, proverGas), isKiller: false }
  })
  let provenAt = 0
  const settledAt = mergingQueue(blocks, workers, size, 1_000 * mergeTime).map((wholeAt) => {
    provenAt = Math.max(wholeAt, provenAt) + encodeTime / workers[0]!
    return slot * Math.ceil(provenAt / slot)
  })
  return latencyOf(market, settledAt)
}

export interface LedOutcome {
  /** Ratios to the best central queue, which may leave slow workers idle. */
  readonly median: number
  readonly delay: number
  readonly longestMinutes: number
  readonly missedRuns: number
  readonly bookings: number
}

const rounded = (value: number): number => Number(value.toPrecision(3))

export const playLedFleet = (fleet: ReadonlyArray<FleetProver>, market: Market): LedOutcome => {
  const workers = workersOf(fleet)
  const queues = workers.map((_, i) => queueOver(market, workers.slice(0, i + 1)))
  const { bookings, missedRuns, settledAt } = playPlanners(market)
  const own = latencyOf(market, settledAt)
  const ratioOf = (figure: keyof Latency): number =>
    rounded(own[figure] / Math.min(...queues.map((each) => each[figure])))
  return {
    median: ratioOf("median"),
    delay: ratioOf("delay"),
    longestMinutes: rounded(own.longest / 60),
    missedRuns,
    bookings
  }
}

export const measureLedFleets = (
  options: BenchOptions
): { readonly bars: ReadonlyArray<Bar>; readonly details: unknown } => {
  const { progress, runs, seed } = options
  const played = Array.from({ length: fleetsInRun * runs }, (_, i) => {
    progress(`led fleet ${i + 1}`)
    const fleet = drawFleet(`${seed}/${i}`)
    return playLedFleet(fleet, marketFor(fleet, 4, seed + i))
  })
  const at = (figure: keyof LedOutcome, part: number): number => quantile(played.map((one) => one[figure]), part)
  const bars: ReadonlyArray<Bar> = [
    { id: "nine led fleets of ten: median latency / central queue", value: at("median", 0.9), unit: "x", atMost: 1.35 },
    { id: "nine led fleets of ten: median delay after a run / central queue", value: at("delay", 0.9), unit: "x" },
    { id: "led fleets: longest latency", value: at("longestMinutes", 1), unit: "min", atMost: 60 }
  ]
  return { bars, details: played }
}
