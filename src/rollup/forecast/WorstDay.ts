/**
 * Forecasts the maximum daily cost of a rollup with a source: with full blocks, the price ceiling and the highest
 * refunded base fee.
 */
import { min } from "effect/BigInt"
import { signalOne } from "../../domain/Block.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { ether, gwei, shortAmount } from "../../domain/Ether.ts"
import { refundedCredits } from "../../domain/contracts/MergeCredits.ts"
import { dailyCost } from "../../domain/fees/DailyCost.ts"
import { highestPrice } from "../../domain/fees/ProverPrice.ts"
import { gasText } from "../../domain/Gas.ts"
import type { Fact } from "../config/Fact.ts"
import type { RollupTerms } from "../config/RollupTerms.ts"
import { countsCalls } from "../sources/RateCap.ts"
import { costTermsOf, loadOf, type Plan } from "./Forecast.ts"

/** Returns the highest price that provers can vote for. */
const highestVote = ({ parameters, price }: RollupTerms): bigint => {
  return min(price.floor * BigInt(parameters.signalMax) / signalOne, price.ceiling ?? highestPrice)
}

/** The refunded merge credits of an update whose merges are shared among provers. */
const sharedCredits = ({ gas, terms, workload }: Plan, blocks: number): number => {
  const credits = (workload?.gas ?? gas)?.credits === undefined ? 0 : Math.round(blocks) - 1
  return refundedCredits(terms.parameters, { blocks: Math.round(blocks), credits })
}

/**
 * Returns the row with a day's cost at full blocks, `price` and the highest refunded base fee, if provers take turns
 * with each block and merge. It says "unknown" without the L2's gas limit.
 */
const worstDay = (plan: Plan, price: bigint): Fact => {
  const { gasPrice, schedule = {}, terms, workload } = plan
  const gasLimit = workload?.traffic.gasLimit
  if (workload === undefined || gasLimit === undefined)
    return ["worst day", "unknown", "because the L2 tells no gas limit"]
  const counters = Object.keys(schedule)
  const factor = 1 + Math.max(0, ...counters.filter(countsCalls).map((counter) => schedule[counter]!))
  const load = loadOf({
    ...plan,
    workload: { ...workload, traffic: { ...workload.traffic, gas: [factor * gasLimit] } }
  })
  // Batches that cannot settle within the day are refunded later.
  const updates = Math.max(load.updates, load.blocks / terms.settling.blocksPerUpdate)
  const baseFee = rulesOf(terms.parameters).refundMaxBaseFee
  const blocksPerUpdate = load.blocks / updates
  const worst = {
    ...load,
    updates,
    credits: sharedCredits(plan, blocksPerUpdate),
    stretches: Math.round(blocksPerUpdate)
  }
  const { total } = dailyCost(worst, { ...costTermsOf(plan), price }, { ...gasPrice, baseFee })
  const blocks = `full blocks of ${gasText(gasLimit)}${factor > 1 ? `, times ${factor} by the schedule` : ""}`
  const unbounded = counters.filter((counter) => !countsCalls(counter))
  const extra = unbounded.length === 0 ? "" : `. Surcharges for ${unbounded.join(", ")} come on top`
  return ["worst day", ether(total), `with ${blocks}, the ceiling, and refunds at ${gwei(baseFee)}${extra}`]
}

/**
 * Yields the forecast's rows on the highest price that votes can reach, a usual day at that price, and the costliest
 * day.
 */
export function* worstDayFacts(plan: Plan): Generator<Fact> {
  const price = highestVote(plan.terms)
  const { total } = dailyCost(loadOf(plan), { ...costTermsOf(plan), price }, plan.gasPrice)
  yield ["price ceiling", shortAmount(price), `the most that provers can vote for. A day then costs ${ether(total)}`]
  yield ["", "", "to change it, state `price.ceiling`, or later run `lignum terms change --ceiling PRICE`"]
  yield worstDay(plan, price)
}
