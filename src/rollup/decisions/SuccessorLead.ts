/**
 * Finds the lead time of the `StateUpdate` contract that an upgrade proposes (ST-12).
 */
import { Effect, Struct } from "effect"
import { hasShortLead } from "../../domain/contracts/Lead.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { minLongLead } from "../../domain/source/LongRuns.ts"
import { deriveShortLead } from "../../domain/source/Sizing.ts"
import type { TermChange } from "../../domain/source/Terms.ts"
import { minutesText } from "../../domain/SpanText.ts"
import { sizesOf, sourceWorkload } from "../config/Workload.ts"
import type { Deployable } from "../deploy/Deployable.ts"
import { withRules } from "../deploy/RollupRefunds.ts"

const warnOfUnknownTraffic = (path: string): Effect.Effect<void> =>
  Effect.logWarning(
    `the successor keeps the present lead time, because ${path} states no \`source.traffic\`. To let lignum choose, add ` +
      `a field such as "traffic": { "blockTime": "2 seconds", "gas": 15000000 } to \`source\`, and propose again`
  )

/**
 * Gives the successor the short lead that a new rollup of these sizes would get, unless the team has chosen a lead. If
 * the proof system is too slow for any short lead, the successor gets a long one. Only an upgrade may shorten a lead,
 * because earlier revisions divide a short lead in a backlog.
 *
 * The sizes of batches are those of the newest terms.
 */
export const withSuccessorLead = Effect.fnUntraced(function*(
  rollup: Deployable,
  { blockGas, blockTime }: TermChange
): Effect.fn.Return<Deployable> {
  const { file, isLeadStated, path, speed, systems } = rollup
  const { market } = file
  const rules = rulesOf(file.parameters)
  // A deployed lead that is neither short nor the default was once the team's choice.
  const isChosen = isLeadStated || (market?.leadTime !== undefined && !hasShortLead(rules))
  if (isChosen || !market?.ledRuns || market.patience === undefined || file.source === undefined) return rollup

  const workload = sourceWorkload({ ...file, market: Struct.omit(market, ["leadTime"]) }, systems[0], speed)
  if (workload === undefined) return yield* Effect.as(warnOfUnknownTraffic(path), rollup)
  const shortLead = deriveShortLead(workload, sizesOf({ ...file, blockGas, blockTime }))
  if (shortLead === undefined && !hasShortLead(rules)) return rollup
  const lead = shortLead ?? Math.max(workload.lead!, minLongLead(workload.speed.encodeTime))
  const leadTime = Math.ceil(lead / 1_000)
  if (leadTime === rules.leadTime) return rollup

  const reason = leadTime < rules.leadTime!
    ? "so that a dead leader delays its run less"
    : "because its leaders need it"
  yield* Effect.logInfo(
    `the successor gets a lead time of ${minutesText(lead)}, ${reason}. ` +
      `To keep the present one, write \`market.leadTime\` "${minutesText(1_000 * rules.leadTime!)}" into ${path}, ` +
      "and propose again"
  )
  return withRules(rollup, { leadTime })
})
