/**
 * Chooses how the provers of a new rollup share its work, so that lignum need not warn of its own choice. Pure.
 *
 * The default is led runs (ST-12). Each run needs an update of its own, so a rollup with short runs gets the open race.
 */
import { Array, Duration, Order, Result } from "effect"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { patienceWithin } from "../../domain/fees/MarketSizing.ts"
import { leadsFor } from "../../domain/source/LongRuns.ts"
import { assumedSpeed } from "../../domain/source/Sizing.ts"
import { hasShortRuns, leadWarnings, minLeadSeconds } from "../deploy/MarketSummary.ts"
import type { Facts } from "./Circumstances.ts"
import { derivedSizes } from "./DerivedSizes.ts"
import { planNewRollup } from "./NewRollupPlan.ts"
import { marketIn, overlay, type Resolved, type RollupValues } from "./RollupValues.ts"

const openRace: RollupValues = { market: { ledRuns: false } }

/** Returns the patience of each lead that `settleWithin` would try. The lead nearest to the usual one comes first. */
const fixedLeads = (usualLead: number, encodeTime: number = assumedSpeed.encodeTime): ReadonlyArray<RollupValues> =>
  Array.sortWith(leadsFor(encodeTime), (lead) => Math.abs(lead - usualLead), Order.Number)
    .map((lead) => ({ market: { patience: Duration.millis(patienceWithin(lead)) } }))

interface Choice {
  readonly values: RollupValues
  readonly warningCount: number
  readonly hasShortRuns: boolean
}

/** Returns what `deploy` would find in the led runs of these values. */
const judge = (values: RollupValues, facts: Facts): Resolved<Choice> =>
  Result.map(planNewRollup(values, facts), ({ terms }) => ({
    values,
    warningCount: [...leadWarnings(terms, facts.speed.encodeTime)].length,
    hasShortRuns: hasShortRuns(terms, facts.speed.encodeTime)
  }))

/** Returns `market.ledRuns`. For led runs it also returns the sizes, and another lead if that draws fewer warnings. */
export const defaultRuns = (values: RollupValues, facts: Facts): Resolved<RollupValues> =>
  Result.gen(function*() {
    const market = marketIn(values)
    if (market === undefined || (market.ledRuns ?? !market.assignedBlocks) === false) return openRace
    const unsized = overlay(values, { market: { ledRuns: true } })
    const led = overlay(unsized, yield* derivedSizes(unsized, facts, true))
    const { leadTime = 0 } = rulesOf((yield* planNewRollup(led, facts)).terms.parameters)
    // `derivedSizes` has already tried the fixed leads, if it chose the size of a run.
    const isRunStated = values.settleWithin === undefined || values.settling !== undefined
    const leads: ReadonlyArray<RollupValues> = (market.leadTime ?? market.patience) !== undefined ? [] : [
      ...leadTime < minLeadSeconds ? [{ market: { leadTime: Duration.seconds(minLeadSeconds) } }] : [],
      ...isRunStated ? fixedLeads(1_000 * leadTime, facts.speed.encodeTime) : []
    ]
    const choices = yield* Result.all(
      [led, ...leads.map((lead) => overlay(led, lead))].map((each) => judge(each, facts))
    )
    const best = choices.reduce((first, other) => other.warningCount < first.warningCount ? other : first)
    const asksForLedRuns = (market.ledRuns ?? market.leadTime ?? market.leaderProofTime) !== undefined
    return best.hasShortRuns && !asksForLedRuns ? openRace : best.values
  })
