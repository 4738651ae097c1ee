/**
 * The most that a rollup's account pays to provers in a day on which no one cheats. That is the default of
 * `l1.dailyPayments`, so it must be beyond every honest day: the price is at its ceiling, L1 is at the highest refunded
 * base fee, and the traffic is far above the plan.
 *
 * Example: a sequencer makes 7,200 blocks of 22,000 gas a day, under a ceiling of 80 gwei. Two days of full blocks
 * cost 25 ETH in prover fees, and the refunds of their updates come on top.
 */
import { Duration } from "effect"
import { signalOne } from "../Block.ts"
import { hasFund, rulesOf } from "../contracts/MarketRules.ts"
import type { ProtocolParameters } from "../contracts/ProtocolParameters.ts"
import { day } from "../SpanText.ts"
import { roundedUp } from "./CostRise.ts"
import { advanceFor, fullUpdateCost } from "./MarketSizing.ts"
import { averaged } from "./RefundSizing.ts"

export interface DayTerms {
  readonly parameters: ProtocolParameters
  readonly checkpointInterval: number
  readonly hasSource: boolean
  readonly floor: bigint
  readonly ceiling?: bigint | undefined
  readonly blockGas: number
  readonly blockTime: Duration.Duration
}

/**
 * How many full blocks' gas, and how many blocks, come in each `blockTime`.
 *
 * A source's batches close early when they are full, and at worst are half full then. A sequencer keeps its pace, and
 * its second block is for the backlog after an outage of a day.
 */
const busiest = { source: { gas: 10, blocks: 20 }, sequencer: { gas: 2, blocks: 2 } } as const

/** Returns the most that a day of so many blocks takes from the settlement fund, with the fund's advance, in wei. */
const fromFund = ({ checkpointInterval, parameters }: DayTerms, blocks: number): bigint => {
  if (!hasFund(parameters)) return 0n
  const rules = averaged(rulesOf(parameters), checkpointInterval)
  // Once in each `updateInterval`, an update of any size gets the refund of a full one.
  const small = rules.updateInterval === 0 ? 0 : day / 1_000 / rules.updateInterval
  const updates = Math.ceil(blocks / rules.updateBlocks + small)
  return BigInt(updates) * fullUpdateCost(rules, rules.refundMaxBaseFee) + advanceFor(rules)
}

export type Pace = Pick<DayTerms, "blockGas" | "blockTime">

/**
 * Returns the terms with the `blockTime` of the measured pace, if the rollup has a source and that pace is faster than
 * planned. A source's batches close early when they are full.
 */
export const atPaceOf = (terms: DayTerms, blocksADay: number): DayTerms => {
  if (!terms.hasSource || blocksADay <= periodsIn(terms)) return terms
  return { ...terms, blockTime: Duration.millis(day / blocksADay) }
}

/** Returns how many block times a day has, rounded up. */
const periodsIn = ({ blockTime }: Pace): number => Math.ceil(day / Math.max(Duration.toMillis(blockTime), 1))

/**
 * Returns the maximum that an honest day pays to provers, in wei. Without a ceiling, it counts the highest price that
 * provers can vote for.
 *
 * @param first the sizes of the deployment. Smaller or slower batches do not lessen a source's traffic.
 */
export const maxHonestDayCost = (terms: DayTerms, first: Pace = terms): bigint => {
  const { blockGas, floor, hasSource, parameters } = terms
  const { blocks, gas } = busiest[hasSource ? "source" : "sequencer"]
  const periods = Math.max(periodsIn(terms), Math.ceil(periodsIn(first) * (first.blockGas / blockGas)))
  const price = terms.ceiling ?? floor * BigInt(parameters.signalMax) / signalOne
  return roundedUp(BigInt(gas * periods) * BigInt(blockGas) * price + fromFund(terms, blocks * periods))
}
