/**
 * Tells the operator why the node's proofs earn nothing.
 */
import { Effect } from "effect"
import type { Address } from "../../../domain/Hash.ts"
import type { LedgerPlanner } from "../../../domain/planning/LedgerPlanner.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"

/** Reports the conditions that the planner's state shows. */
export type SharingAlarms = (planner: LedgerPlanner) => Effect.Effect<void>

export const makeSharingAlarms = Effect.fnUntraced(function*(
  account: Address
): Effect.fn.Return<SharingAlarms, never, Alarms> {
  const alarms = yield* Alarms
  return ({ isLeftOut, shunned, standing }) =>
    alarms.observe("the planner", [
      ...standing._tag === "StandingBack" ? [{ _tag: "ProofsReplaced" as const, ...standing.losses }] : [],
      ...isLeftOut ? [{ _tag: "NoBlocksAssigned" as const, account }] : [],
      ...shunned.length > 0 ? [{ _tag: "LeaderShunned" as const, leaders: shunned }] : []
    ])
})
