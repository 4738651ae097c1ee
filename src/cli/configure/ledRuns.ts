/**
 * Adds led runs to the draft of an open race. Their lead depends on the traffic, which only that draft has measured.
 */
import { Duration, Effect } from "effect"
import { readSystem } from "../../proofs/KeyFolder.ts"
import type { decodeDraft } from "../../rollup/config/readRollupFile.ts"
import type { RollupFile } from "../../rollup/config/RollupFile.ts"
import { readSpeed, sourceWorkload } from "../../rollup/config/Workload.ts"
import { type LedRunFields, ledRunFields } from "../../rollup/forecast/Runs.ts"
import type { Step } from "../init/questions.ts"

export interface Drafted {
  readonly json: LedRunFields & { readonly source: object }
  readonly draft: RollupFile
}

export const withLedRuns = Effect.fnUntraced(function*(
  race: Drafted,
  keys: string,
  decode: (json: object) => ReturnType<typeof decodeDraft>
): Step<Drafted> {
  const terms = { ...race.draft, market: { ...race.draft.market!, ledRuns: true } }
  const workload = sourceWorkload(terms, yield* readSystem(keys), yield* readSpeed(keys))!
  const led = ledRunFields(workload, Duration.toMillis(race.draft.settleWithin!))
  const json = { ...race.json, ...led, market: { ...race.json.market, ...led.market } }
  // A second sample of the traffic could lead to other sizes.
  const traffic = { ...race.draft.source!.traffic, blockTime: `${workload.traffic.blockTime} millis` }
  return { json, draft: yield* decode({ ...json, source: { ...json.source, traffic } }) }
})
