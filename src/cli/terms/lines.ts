/**
 * What the commands of `lignum terms` print.
 */
import { Duration, Schema } from "effect"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { ether, exactAmount, shortAmount } from "../../domain/Ether.ts"
import { scheduleText } from "../../domain/source/Surcharge.ts"
import type { TermChange } from "../../domain/source/Terms.ts"
import { spanText } from "../../domain/SpanText.ts"
import { changedBy, costOf, type Plan, type RollupForecast } from "../../rollup/forecast/Forecast.ts"
import { batchTimeOf } from "../../rollup/terms/NextChange.ts"
import type { Survey } from "../../rollup/terms/TermsSurvey.ts"
import { table } from "../support/output.ts"
import { batchUnit, countText } from "../../domain/BatchWords.ts"

export class TermsUnchanged extends Schema.TaggedError<TermsUnchanged>()("TermsUnchanged", { reason: Schema.String }) {
  override get message(): string {
    return `the terms were not changed: ${this.reason}`
  }
}

/** Converts a change of terms to its `--json` form, with prices in wei and the block time in seconds. */
export const termsJson = ({ blockGas, blockTime, ceiling, floor, fromBatch, schedule }: TermChange): object => ({
  fromBatch,
  floorWei: floor,
  ceilingWei: ceiling ?? null,
  blockGas,
  blockTimeSeconds: Duration.toSeconds(blockTime),
  ...schedule && { schedule }
})

/** Formats when a future batch is due. Returns "" if the batch exists already, or if the newest batch is unknown. */
export const dueText = (survey: Survey, batch: number): string => {
  const batches = batch - (survey.newest ?? Infinity)
  return batches > 0 ? `in about ${spanText(batches * batchTimeOf(survey))}` : ""
}

/** Returns a line for the first batch of each gas schedule. A rollup that has never had one gets no line. */
const scheduleLines = (all: ReadonlyArray<TermChange>): ReadonlyArray<string> =>
  all.flatMap(({ fromBatch, schedule }, i) => {
    const text = scheduleText(schedule)
    return text === scheduleText(all[i - 1]?.schedule) ? [] : [`Surcharges from batch ${fromBatch} on: ${text}`]
  })

/**
 * Formats terms as a table.
 *
 * @param rows terms with a remark each
 */
export const termsTable = (
  plan: Plan | undefined,
  rows: ReadonlyArray<readonly [TermChange, string]>
): ReadonlyArray<string> => [
  ...table([
    ["from batch", "floor", "ceiling", "blockGas", "blockTime", "cost a day", ""],
    ...rows.map(([terms, remark]) => [
      String(terms.fromBatch),
      exactAmount(terms.floor, terms.ceiling),
      terms.ceiling === undefined ? "none" : exactAmount(terms.ceiling),
      terms.blockGas.toLocaleString("en"),
      Duration.format(terms.blockTime),
      plan === undefined ? "unknown" : ether(costOf(changedBy(plan, terms)).total),
      remark
    ])
  ]),
  ...scheduleLines(rows.map(([terms]) => terms))
]

/** Formats the forecast for the last terms as a table, or a sentence that says why there is none. */
export const forecastLines = (forecast: RollupForecast | undefined): ReadonlyArray<string> => {
  if (forecast === undefined) return ["There is no forecast without recent batches and the proving-key folder.", ""]
  return ["With the last of these terms, at the recent traffic:", ...table(forecast.facts), ""]
}

/** Returns the values that were derived from the first terms, and that no change affects. */
export const keptOf = ({ rollup }: JoinFile): { readonly json: object; readonly lines: ReadonlyArray<string> } => {
  const { checkpointInterval, parameters } = rollup
  const { minPot, signalIdle, updateBlocks, updateInterval } = rulesOf(parameters)
  const ofMarket = [
    ["  minPot", `the vault fills each batch's pot to ${shortAmount(minPot)}, from your settlement fund`],
    [
      "  refund",
      `for updates of ${countText(updateBlocks, batchUnit)}, or of any size after ${spanText(1_000 * updateInterval)}`
    ],
    ["  signalIdle", `price votes count after ${spanText(1_000 * signalIdle)} without an update`]
  ]
  const rows = [
    ...parameters.market === undefined ? [] : ofMarket,
    ["  bonusCap", `a waiting batch earns at most ${shortAmount(parameters.bonusCap)} from the reserve`],
    ["  checkpoints", `every ${countText(checkpointInterval, batchUnit)}`]
  ]
  return {
    lines: ["These stay as they were deployed:", ...table(rows)],
    json: {
      minPotWei: minPot,
      bonusCapWei: parameters.bonusCap,
      updateBlocks,
      updateIntervalSeconds: updateInterval,
      signalIdleSeconds: signalIdle,
      checkpointInterval
    }
  }
}
