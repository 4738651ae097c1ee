/**
 * Finds out whether this node must still earn its vote on the price (FM-3). The planner then proves one update at a
 * loss, if no other prover does (OC-3).
 */
import { Effect, Option } from "effect"
import { L1 } from "../../../chains/l1/L1.ts"
import { type MissingVote, missingVoteIn } from "../../../domain/planning/pay/FirstVote.ts"
import { FeeOptions } from "../fees/FeeOptions.ts"
import type { L1View } from "../watcher/L1View.ts"
import { PlannerOptions } from "./PlannerOptions.ts"

export interface OwnVote {
  /** Returns undefined unless the node must earn its vote. */
  readonly missing: () => MissingVote | undefined
  /**
   * Asks L1 once for each tip, if this node votes, may take a loss, and is in the order of assignees. After a failure,
   * the next view asks again.
   */
  readonly onView: (view: L1View) => Effect.Effect<void>
}

/** Makes the tracker that reads from L1 whether this node must still earn its vote on the price. */
export const makeOwnVote: Effect.Effect<OwnVote, never, L1 | PlannerOptions> = Effect.gen(function*() {
  const l1 = yield* L1
  const options = yield* PlannerOptions
  const votes = Option.getOrUndefined(yield* Effect.serviceOption(FeeOptions))?.flagging !== undefined
  let known: { readonly tip: string; readonly missing: MissingVote | undefined } | undefined
  const terms = { ceiling: options.pricing?.ceiling, raiseTime: options.raiseTime ?? 0 }
  const onView = Effect.fnUntraced(function*({ assignment, tip }: L1View): Effect.fn.Return<void> {
    // Without a reservation price, the node proves every block anyway.
    const mayLose = votes && options.unblockAtLoss && (yield* options.reservationPrice) > 0n
    if (!mayLose || !assignment?.order.includes(l1.account)) known = undefined
    else if (known?.tip !== tip.hash) {
      const reading = Effect.timeout(Effect.all([l1.signal, l1.totalReputation]), "5 seconds")
      const facts = Option.getOrUndefined(yield* Effect.option(reading))
      known = facts && { tip: tip.hash, missing: missingVoteIn(...facts, terms) }
    }
  })
  return { onView, missing: () => known?.missing }
})
