/**
 * The batches of a rollup with a source. Its users never see lignum's price or its `blockGas`, so more demand makes
 * more batches, and none is turned away.
 */
import { Duration } from "effect"
import { type ProofTimes, withBlockTime } from "../../domain/ProofTimes.ts"
import type { ProofSpeed } from "../../domain/source/Sizing.ts"
import {
  type BatchSize,
  predictBatches,
  type PredictedBatch,
  timesTraffic,
  type Traffic
} from "../../domain/source/Traffic.ts"
import type { Setting } from "./Market.ts"
import { type Scenario, usualProving } from "./ScenarioFile.ts"

/** In absolute terms, so that it stays the same when advice changes the size of batches. */
export interface SourceLoad {
  readonly traffic: Traffic
  readonly speed: Partial<ProofSpeed>
  /** Default: that of `source.signalDelay`. */
  readonly signalDelay?: Duration.Duration | undefined
}

/** The most that shocks and chance multiply the demand by. */
export const peakFactor = ({ demand, shocks }: Scenario): number => {
  return shocks.reduce((all, { demand = 1 }) => all * Math.max(demand, 1), 1 + demand.spread)
}

/** Blocks that bring the scenario's demand, and of which each fits into a batch. */
const assumedTraffic = ({ scenario, terms }: Pick<Setting, "scenario" | "terms">): Traffic => {
  const batches = scenario.demand.targets / 2
  const blocks = Math.min(Math.max(Math.ceil(batches * peakFactor(scenario)), 1), 1_000)
  return { blockTime: Duration.toMillis(terms.blockTime) / blocks, gas: [batches * terms.blockGas / blocks] }
}

/**
 * @param traffic the chain's own, if it is known
 * @param stated what the proving-key folder says. A time in the scenario replaces it.
 */
export const sourceLoadOf = (
  setting: Pick<Setting, "provingTimes" | "scenario" | "terms">,
  traffic?: Traffic,
  stated: Partial<ProofSpeed> = {}
): SourceLoad => {
  const { provingTimes, scenario: { demand, proving }, terms } = setting
  const times = provingTimes ?? [Duration.toSeconds(proving.time)]
  const seconds = times.reduce((sum, each) => sum + each, 0) / times.length
  const isStated = (name: "time" | "mergeTime"): boolean => !Duration.equals(proving[name], usualProving[name])
  const knowsBetter = (traffic ?? stated.gasPerSecond ?? stated.fixedTime) !== undefined
  const ofScenario = {
    fixedTime: 1_000 * seconds * proving.emptyPart,
    gasPerSecond: Math.floor(terms.blockGas / 2) / (seconds * (1 - proving.emptyPart))
  }
  return {
    traffic: traffic === undefined ? assumedTraffic(setting) : timesTraffic(traffic, demand.targets),
    speed: {
      ...stated,
      ...(provingTimes !== undefined || isStated("time") || !knowsBetter) && ofScenario,
      ...isStated("mergeTime") && { mergeTime: Duration.toMillis(proving.mergeTime) },
      ...proving.encodeTime && { encodeTime: Duration.toMillis(proving.encodeTime) }
    }
  }
}

/** The times that a node takes from a manifest with this speed. */
export const statedTimesOf = (speed: Partial<ProofSpeed>, blockGas: bigint): ProofTimes => {
  const { encodeTime: submission = 0, fixedTime: block = 0, gasPerSecond = Infinity, mergeTime: merge = 0 } = speed
  const times = withBlockTime({ block, merge, submission }, gasPerSecond, blockGas)
  return Object.fromEntries(Object.entries(times).filter(([, time]) => time > 0))
}

/** Returns the batch with a number, from 1 on. */
export const batchesOf = (
  traffic: Traffic,
  size: BatchSize,
  factorOf: (height: number) => number
): (number: number) => PredictedBatch => {
  const coming = predictBatches(traffic, size, factorOf)
  const made: Array<PredictedBatch> = []
  return (number) => {
    while (made.length < number) made.push(coming.next().value)
    return made[number - 1]!
  }
}
