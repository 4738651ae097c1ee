/**
 * What the protocol reserve is for, and what it takes to hold some days of fees.
 */
import { max } from "effect/BigInt"
import { ether, shortAmount } from "../../domain/Ether.ts"
import { roundedUp } from "../../domain/fees/CostRise.ts"
import { spanText } from "../../domain/SpanText.ts"
import type { Fact } from "../config/Fact.ts"
import { reserveOf, type RollupTerms } from "../config/RollupTerms.ts"
import { costOf, type Plan } from "./Forecast.ts"

/** Returns the reserve that holds so many days of prover fees, and at least the plan's own reserve. */
export const reserveForDays = (plan: Plan, days: number): bigint => {
  const { proverFees, topUps } = costOf(plan)
  const ofDays = (proverFees + topUps) * BigInt(Math.round(1_000 * days)) / 1_000n
  return max(roundedUp(ofDays), reserveOf(plan.terms))
}

/** Returns the forecast's row on the size of the protocol reserve, and on the bounties and age bonus that it pays. */
export const reserveFact = (terms: RollupTerms): Fact => {
  const { bonusCap, bonusRamp } = terms.parameters
  const bonus = `an age bonus that grows to ${shortAmount(bonusCap)} for a late batch in ${spanText(1_000 * bonusRamp)}`
  return ["reserve", ether(reserveOf(terms)), `pays bounties, and ${bonus}`]
}
