/**
 * What a rise in the cost of proving means for a rollup with a source: its reserve, and the most that it may pay.
 */
import { min } from "effect/BigInt"
import { ProverPrice, Wei } from "../../domain/Amount.ts"
import { signalOne } from "../../domain/Block.ts"
import { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { ether, shortAmount } from "../../domain/Ether.ts"
import { type RiseTerms, riseTerms } from "../../domain/fees/CostRise.ts"
import { highestPrice } from "../../domain/fees/ProverPrice.ts"
import { spanText } from "../../domain/SpanText.ts"
import type { Fact } from "../config/Fact.ts"
import { reserveOf, type RollupTerms } from "../config/RollupTerms.ts"
import { costOf, type Plan } from "./Forecast.ts"

const dailyPotsOf = (plan: Plan): bigint => {
  const { proverFees, topUps } = costOf(plan)
  return proverFees + topUps
}

/** @param days of fees that the reserve should hold */
export const proposeRise = (plan: Plan, days: number): RiseTerms => {
  const { blockGas, parameters, price, settling } = plan.terms
  const facts = { fullPot: price.floor * BigInt(blockGas), dailyPots: dailyPotsOf(plan), updateBatches: settling.blocksPerUpdate }
  return riseTerms(parameters, facts, days)
}

export const withRise = <Terms extends RollupTerms>(terms: Terms, { bonusCap, reserve, ...rest }: RiseTerms): Terms => ({
  ...terms,
  reserve: Wei.make(reserve),
  parameters: new ProtocolParameters({ ...terms.parameters, ...rest, bonusCap: Wei.make(bonusCap) })
})

export function* riseFacts(plan: Plan): Generator<Fact> {
  const { terms } = plan
  const { parameters: { bonusCap, bonusRamp, signalMax }, price } = terms
  const highest = min(price.floor * BigInt(signalMax) / signalOne, price.ceiling ?? highestPrice)
  const atHighest = costOf({ ...plan, terms: { ...terms, price: { ...price, floor: ProverPrice.make(highest) } } })
  const limit = price.ceiling === undefined ? ", unless you set `price.ceiling`" : ""
  yield ["highest price", shortAmount(highest), `that provers can vote for${limit}. A day then costs ${ether(atHighest.total)}`]
  const pots = dailyPotsOf(plan)
  const days = pots === 0n ? "" : `${Number((Number(reserveOf(terms)) / Number(pots)).toPrecision(2)).toLocaleString("en")} days of fees, `
  const bonus = `a late batch earns up to ${shortAmount(bonusCap)} from it within ${spanText(1_000 * bonusRamp)}`
  yield ["reserve", ether(reserveOf(terms)), `is ${days.replace(/^1 days/, "1 day")}for a rise in the cost of proving: ${bonus}`]
}
