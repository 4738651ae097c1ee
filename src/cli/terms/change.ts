/**
 * `lignum terms change`: adds a change to `terms.json`.
 */
import { Effect, Result, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { FiniteDuration } from "../../domain/FiniteDuration.ts"
import { firstRulesOf, Price, TermChange, termsAt } from "../../domain/source/Terms.ts"
import { addedRisks } from "../../rollup/config/Incentives.ts"
import { changedBy, forecastRollup } from "../../rollup/forecast/Forecast.ts"
import { rateCap } from "../../rollup/sources/RateCap.ts"
import { nextChange, warningsOf } from "../../rollup/terms/NextChange.ts"
import { chooseSchedule } from "../../rollup/terms/ScheduleChoice.ts"
import { readMaxBlockGas, refusalOf } from "../../rollup/terms/TermsRefusal.ts"
import { readPlan, surveyTerms } from "../../rollup/terms/TermsSurvey.ts"
import { writeTermsFile } from "../../rollup/terms/TermsFile.ts"
import { toStderr } from "../support/log.ts"
import { json, print, printLines } from "../support/output.ts"
import { rollupFile } from "../support/rollupFile.ts"
import { typedFlag } from "../support/typedFlag.ts"
import { confirmPrices, priceConsentFlags } from "./consent.ts"
import { dueText, forecastLines, keptOf, termsJson, termsTable, TermsUnchanged } from "./lines.ts"
import * as Shared from "../support/sharedFlags.ts"

/** Makes a flag that is decoded by `schema`, and that is undefined if omitted. */
const optional = <S extends Schema.Codec<unknown, unknown>>(
  name: string,
  schema: S,
  description: string
): Flag.Flag<S["Type"] | undefined> => {
  return Flag.withDefault(Flag.withDescription(typedFlag(name, schema), description), undefined)
}

const { fields } = TermChange

const flags = {
  config: rollupFile,
  values: {
    floor: typedFlag("price", Price, Shared.price).pipe(
      Flag.withDescription(`The lowest price of a unit of L2 gas, such as "0.01 gwei"`),
      Flag.withDefault(undefined)
    ),
    ceiling: optional("ceiling", Price, "The highest price (default: it keeps its ratio to the lowest)"),
    blockGas: optional("block-gas", fields.blockGas, "The gas of a full batch"),
    blockTime: optional("block-time", fields.blockTime, `The longest time of a batch, such as "2 minutes"`),
    schedule: optional(
      "schedule",
      Schema.Literals(["capped", "none"]),
      `Gas schedule: "capped" (the proving-key folder's rates, at most ${rateCap}) or "none"`
    )
  },
  notice: optional("in", FiniteDuration, `Take effect after about this time (default "1 hour")`),
  fromBatch: optional("from-batch", fields.fromBatch, "Take effect with this batch"),
  replace: Flag.Boolean("replace").pipe(
    Flag.withDescription("Cut existing batches again from --from-batch on, unless a checkpoint covers them"),
    Flag.withDefault(false)
  ),
  dryRun: Shared.dryRun("Show the change, and write nothing"),
  consent: priceConsentFlags,
  json
}

export const termsChange = Command.make(
  "change",
  flags,
  Effect.fn(function*({ config, consent, dryRun, json: asJson, fromBatch, notice, replace, values }) {
    if (Object.values(values).every((value) => value === undefined)) {
      return yield* new TermsUnchanged({
        reason: "name a new --price, --ceiling, --block-gas, --block-time or --schedule"
      })
    }
    const survey = yield* surveyTerms(config)
    const { changes, join, path } = survey
    const schedule = values.schedule && (yield* chooseSchedule(values.schedule, config, join))
    const next = nextChange(survey, { ...values, fromBatch, notice, replace, schedule })
    if (Result.isFailure(next)) return yield* new TermsUnchanged({ reason: next.failure })
    const change = next.success
    const before = termsAt(firstRulesOf(join), changes, change.fromBatch - 1)
    const plan = yield* readPlan(config, survey)
    const comparison = termsTable(plan, [[before, ""], [change, dueText(survey, change.fromBatch)]])
    const kept = keptOf(join)
    const forecast = plan && forecastRollup(changedBy(plan, change))
    const refusal = refusalOf(join, before, change, yield* readMaxBlockGas(config))
    if (refusal !== undefined) return yield* new TermsUnchanged({ reason: refusal })
    const risks = addedRisks(join.rollup.parameters, before, change)
    const warnings = [
      ...warningsOf(survey, change, forecast?.sizing),
      ...risks.map(({ cure, problem, subject }) => `${subject}: ${problem}. ${cure}`),
      ...forecast?.warnings ?? []
    ]
    if (!asJson) yield* printLines([...comparison, "", ...forecastLines(forecast), ...kept.lines, ""])
    for (const warning of warnings) toStderr(`warning: ${warning}`)

    const costADayWei = forecast?.cost ?? null
    const result = { file: path, written: !dryRun, change: termsJson(change), costADayWei, kept: kept.json, warnings }
    if (dryRun) return yield* print(asJson, result, ["This was a dry run, which has written nothing."])
    yield* confirmPrices(join, [before, change], consent, asJson)
    yield* writeTermsFile(path, join, [...changes, change])
    yield* print(asJson, result, [
      `Wrote ${path}. Each validator and each poster needs it beside its join.json.`,
      "Once one validator has it, the others can take it with `lignum terms accept`.",
      `Checkpoints stop before batch ${change.fromBatch} until a quorum has it: check that with \`lignum terms show\`.`,
      ...forecast === undefined && change.floor > before.floor
        ? ["If rollup.json states `price.dailyLimit` or `l1.dailyPayments`, check that they cover the new fees."]
        : []
    ])
  })
).pipe(
  Command.withDescription("Change the price or the size of batches, from a future batch on"),
  Command.withExamples([{
    command: `lignum terms change --price "0.01 gwei" --ceiling "0.04 gwei" --in "2 hours"`,
    description: "Write terms.json for the validators; see docs/rollup/terms.md"
  }])
)
