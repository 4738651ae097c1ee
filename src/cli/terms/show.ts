/**
 * `lignum terms show`: lists a rollup's terms, and says which validators have them.
 */
import { Effect } from "effect"
import { Command } from "effect/cli"
import { quorumOf } from "../../domain/QuorumCertificate.ts"
import { firstRulesOf, mismatchOf, type TermChange, termsAt } from "../../domain/source/Terms.ts"
import { changedBy, forecastRollup } from "../../rollup/forecast/Forecast.ts"
import { readPlan, type Survey, surveyTerms } from "../../rollup/terms/TermsSurvey.ts"
import { toStderr, wantsDetails } from "../support/log.ts"
import { json, print } from "../support/output.ts"
import { rollupFile } from "../support/rollupFile.ts"
import { dueText, forecastLines, keptOf, termsJson, termsTable } from "./lines.ts"

/** Returns a change's remark for the table: "replaced", "now, at batch N", or when it is due. Empty otherwise. */
const remarkOn = (survey: Survey, all: ReadonlyArray<TermChange>, change: TermChange): string => {
  const holdsAt = (batch: number): boolean => termsAt(survey.join.rollup, all, batch) === change
  if (!holdsAt(change.fromBatch)) return "replaced"
  const isPresent = survey.newest !== undefined && holdsAt(Math.max(survey.newest, 1))
  return isPresent ? `now, at batch ${survey.newest}` : dueText(survey, change.fromBatch)
}

export const termsShow = Command.make(
  "show",
  { config: rollupFile, json },
  Effect.fn(function*({ config, json: asJson }) {
    const survey = yield* surveyTerms(config)
    const { changes, join, newest = null } = survey
    const first = firstRulesOf(join)
    const all = [termsAt(first, [], 1), ...changes]
    const validators = survey.validators.map(({ changes: own, failure, url }) => {
      const problem = own === undefined ? `gives no answer: ${failure}` : mismatchOf(first, changes, own)?.text
      return { host: new URL(url).host, problem: problem ?? null }
    })
    const agreeing = validators.filter(({ problem }) => problem === null).length
    const quorum = quorumOf(validators.length)
    const kept = keptOf(join)
    const plan = yield* readPlan(config, survey)
    const forecast = plan && forecastRollup(changedBy(plan, all.at(-1)))
    for (const warning of forecast?.warnings ?? []) toStderr(`warning: ${warning}`)
    const costADayWei = forecast?.cost ?? null
    const result = { terms: all.map(termsJson), newest, agreeing, quorum, validators, costADayWei, kept: kept.json }
    yield* print(asJson, result, [
      ...termsTable(plan, all.map((change) => [change, remarkOn(survey, all, change)])),
      "",
      ...(yield* wantsDetails) ? [...forecastLines(forecast), ...kept.lines, ""] : [],
      `Validators with these terms: ${agreeing} of ${validators.length}. A checkpoint needs ${quorum}.`,
      ...validators.flatMap(({ host, problem }, i) => problem ? `Validator ${i + 1} (${host}) ${problem}.` : [])
    ])
  })
).pipe(
  Command.withDescription("List the terms and their changes, and name the validators that lack one"),
  Command.withExamples([
    { command: "lignum terms show", description: "See whether a quorum has the newest change" },
    { command: "lignum terms show --log-level debug", description: "Also forecast latency and costs with those terms" }
  ])
)
