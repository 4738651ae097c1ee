/**
 * Proposes the price ceiling, the age bonus and the reserve of a rollup with a source.
 */
import { ProverPrice, Wei } from "../../domain/Amount.ts"
import { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { ether, exactAmount, shortAmount } from "../../domain/Ether.ts"
import { type RiseTerms, riseTerms } from "../../domain/fees/CostRise.ts"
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
  const { floor } = price
  const facts = { floor, fullPot: floor * BigInt(blockGas), dailyPots: dailyPotsOf(plan), updateBatches: settling.blocksPerUpdate }
  return riseTerms(parameters, facts, days)
}

export const withRise = <Terms extends RollupTerms>(terms: Terms, { bonusCap, ceiling, reserve, ...rest }: RiseTerms): Terms => ({
  ...terms,
  price: { ...terms.price, ceiling: ProverPrice.make(ceiling) },
  reserve: Wei.make(reserve),
  parameters: new ProtocolParameters({ ...terms.parameters, ...rest, bonusCap: Wei.make(bonusCap) })
})

interface RiseFields {
  readonly price: { readonly ceiling: string }
  readonly reserve: string
  readonly parameters: { readonly bonusCap: string; readonly bonusRamp: string; readonly signalStep: number }
}

/** As `rollup.json` states them. */
export const riseFields = ({ bonusCap, bonusRamp, ceiling, reserve, signalStep }: RiseTerms): RiseFields => ({
  price: { ceiling: exactAmount(ceiling) },
  reserve: exactAmount(reserve),
  parameters: { bonusCap: exactAmount(bonusCap), bonusRamp: `${bonusRamp / 3_600} hours`, signalStep: signalStep / 1e6 }
})

export const reserveFact = (terms: RollupTerms): Fact => {
  const { bonusCap, bonusRamp } = terms.parameters
  const bonus = `an age bonus that grows to ${shortAmount(bonusCap)} for a late batch in ${spanText(1_000 * bonusRamp)}`
  return ["reserve", ether(reserveOf(terms)), `pays bounties, and ${bonus}`]
}
