/**
 * Finds the lead time of the `StateUpdate` contract that an upgrade proposes (ST-12).
 */
import { Effect } from "effect"
import { deriveShortLead } from "../../domain/source/Sizing.ts"
import type { TermChange } from "../../domain/source/Terms.ts"
import { minutesText } from "../../domain/SpanText.ts"
import { sizesOf, sourceWorkload } from "../config/Workload.ts"
import type { Deployable } from "../deploy/Deployable.ts"
import { withRules } from "../deploy/RollupRefunds.ts"

const warnOfUnknownTraffic = (path: string): Effect.Effect<void> =>
  Effect.logWarning(
    `the successor keeps the long lead time, because ${path} states no \`source.traffic\`. For the short lead, add ` +
      `a field such as "traffic": { "blockTime": "2 seconds", "gas": 15000000 } to \`source\`, and propose again`
  )

/**
 * Gives the successor the short lead that a new rollup of these sizes would get, unless the team has chosen a lead.
 * Only an upgrade may do that, because earlier revisions divide a short lead in a backlog.
 *
 * The sizes of batches are those of the newest terms.
 */
export const withSuccessorLead = Effect.fnUntraced(function*(
  rollup: Deployable,
  { blockGas, blockTime }: TermChange
): Effect.fn.Return<Deployable> {
  const { file, speed, systems } = rollup
  if (file.market?.leadTime !== undefined) return rollup
  const workload = sourceWorkload(file, systems[0], speed)
  const hasLongLead = file.market?.ledRuns === true && file.market.patience !== undefined
  if (hasLongLead && file.source !== undefined && workload === undefined) yield* warnOfUnknownTraffic(rollup.path)
  const lead = workload && deriveShortLead(workload, sizesOf({ ...file, blockGas, blockTime }))
  if (lead === undefined) return rollup
  yield* Effect.logInfo(
    `the successor gets a lead time of ${minutesText(lead)}, so that a dead leader delays its run less. ` +
      `To keep the long lead, write \`market.leadTime\` "${minutesText(workload!.lead!)}" into ${rollup.path}`
  )
  return withRules(rollup, { leadTime: lead / 1_000 })
})
