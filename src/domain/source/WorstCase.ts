/**
 * How long the costliest known blocks take one worker, and whether a node's time limits bear them. Times are in
 * milliseconds.
 *
 * A batch has at least one block, so only the L2's gas limit bounds the work of a block. A schedule makes most costly
 * work count as prover gas, which ends a batch early, and lengthens its time limit. But it never covers all work.
 *
 * Example: a worker proves 1.4 million usual gas in a second, and the costliest gas takes 50 times as long. A block of
 * 45 million gas then takes nearly half an hour. Without a schedule, a batch of 1,000 million such gas takes 10 hours.
 */
import { Schema } from "effect"
import { attemptsFor, deadlineShare, limitFactor } from "../ProofTimes.ts"
import { type ProofSpeed, provingTime } from "./Sizing.ts"
import type { GasSchedule } from "./Surcharge.ts"

const Multiple = Schema.Finite.annotate({ typedAs: "factor" }).check(Schema.isGreaterThanOrEqualTo(1))

/** The most work that a unit can hold, as a multiple of the work in a unit of usual gas. */
export const Costliest = Schema.Struct({ gas: Multiple, proverGas: Multiple })
export type Costliest = typeof Costliest.Type

/**
 * The default multiple of work in the costliest gas, for a proving-key folder that states none. `examples/sp1` has
 * measured 39 to 54.
 */
export const assumedCostliestGas = 55

export interface WorstProof {
  readonly time: number
  /** The first attempt whose time limit suffices. Infinite if none does, and undefined if the limit is unknown. */
  readonly attempt: number | undefined
  /** The time of the attempts before that one. */
  readonly lostTime: number
  /** The `timeouts.prove` with which the first attempt suffices. */
  readonly neededLimit: number
}

export interface WorstCase {
  readonly block: WorstProof
  readonly batch: WorstProof
}

export interface WorstTerms {
  /** The L2's limit of a block's execution gas. */
  readonly gasLimit: number
  readonly blockGas: number
  /** The `blockGas` of the deployment. Nodes know no later one, so their time limits are for this. */
  readonly firstBlockGas: number
  readonly schedule: GasSchedule | undefined
}

/**
 * Returns the most work in one unit of prover gas under a schedule. A proving-key folder states this for its measured
 * rates. Under a lower rate, that counter's work may be the costliest.
 */
const workInProverGas = ({ costliest, measuredRates = {} }: ProofSpeed, schedule: GasSchedule | undefined): number => {
  if (costliest === undefined || schedule === undefined) return costliest?.gas ?? assumedCostliestGas
  const counted = Object.entries(measuredRates).map(([counter, measured]) => {
    return Math.min(1 + measured, costliest.gas) / (1 + (schedule[counter] ?? 0))
  })
  return Math.min(Math.max(costliest.proverGas, ...counted), costliest.gas)
}

/** Estimates the proving time of the costliest block and batch, and which attempt's timeout would suffice for each. */
export const worstCase = (
  speed: ProofSpeed,
  { blockGas, firstBlockGas, gasLimit, schedule }: WorstTerms
): WorstCase => {
  const { costliest, worstCaseLimit, timeLimit = worstCaseLimit } = speed
  const ofGas = costliest?.gas ?? assumedCostliestGas
  const ofProverGas = workInProverGas(speed, schedule)
  /** Of all batches with that work, the one with the least prover gas has the shortest limit. */
  const proofOf = (work: number): WorstProof => {
    const time = provingTime(speed, work)
    const share = deadlineShare * limitFactor(work / ofProverGas, firstBlockGas)
    const neededLimit = time / share
    if (timeLimit === undefined) return { time, attempt: undefined, lostTime: 0, neededLimit }
    const attempt = attemptsFor(neededLimit, timeLimit)
    return { time, attempt, lostTime: share * timeLimit * (2 ** (attempt - 1) - 1), neededLimit }
  }
  const block = gasLimit * ofGas
  return { block: proofOf(block), batch: proofOf(Math.max(block, blockGas * ofProverGas)) }
}
