/**
 * Tells the operator why the node's proofs earn nothing.
 */
import { Effect } from "effect"
import type { Address } from "../../../domain/Hash.ts"
import type { LedgerPlanner } from "../../../domain/planning/LedgerPlanner.ts"
import type { Losses } from "../../../domain/planning/StandingBack.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"

/** Raises or ends the alarms, if the planner's state has changed. */
export type SharingAlarms = (planner: Pick<LedgerPlanner, "isLeftOut" | "standing">) => Effect.Effect<void>

export const makeSharingAlarms = Effect.fnUntraced(function*(
  account: Address
): Effect.fn.Return<SharingAlarms, never, Alarms> {
  const alarms = yield* Alarms
  /** Undefined at first, so that the alarms of an earlier planner end. */
  let told: { readonly losses: Losses | undefined; readonly isLeftOut: boolean } | undefined

  return Effect.fnUntraced(function*({ isLeftOut, standing }) {
    const losses = standing._tag === "StandingBack" ? standing.losses : undefined
    if (told !== undefined && told.losses === losses && told.isLeftOut === isLeftOut) return
    told = { losses, isLeftOut }
    yield* losses === undefined ? alarms.end("ProofsReplaced") : alarms.raise({ _tag: "ProofsReplaced", ...losses })
    yield* isLeftOut ? alarms.raise({ _tag: "NoBlocksAssigned", account }) : alarms.end("NoBlocksAssigned")
  })
})
