/**
 * Sends all of the node's L1 transactions, one at a time (ND-3).
 *
 * A role offers a transaction. Once it is signed and stored, the outbox sends it, sends it again
 * after a reorganisation, replaces it at a higher fee, and concludes it, even if the role has
 * stopped. `domain/outbox/NextStep.ts` decides the next step. The files in `outbox/` gather the
 * facts and perform the step.
 *
 * All state is in the store and on L1. After a crash between two steps, the outbox repeats a step.
 * Several processes may also perform the same step at once.
 */
import { Context, Duration, Effect, Layer } from "effect"
import { type CallRefused, L1, type L1Unavailable } from "../../../chains/l1/L1.ts"
import { RollupView } from "../../../chains/l1/RollupView.ts"
import type { Hold, OutboxBusy } from "../../../domain/outbox/Activity.ts"
import type { OutboxPolicy, Weight } from "../../../domain/outbox/NextStep.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { Store } from "../../store/Store.ts"
import { makeHoldAlarms } from "./HoldAlarms.ts"
import { advance } from "./Advance.ts"
import { ConfirmedEarnings } from "./Earnings.ts"
import { holdOf, type Intent, type NamedWeight, offer, weigh } from "./Offer.ts"
import type { Sender } from "./Sender.ts"
import type { OutboxNews } from "./Steps.ts"

export type { Intent, OutboxNews }

export interface OutboxOptions extends Omit<OutboxPolicy, "replaceAfter"> {
  /** How long a transaction may stay pending before it is replaced at a higher fee. */
  readonly replaceAfter: Duration.Input
}

export const OutboxOptions = Context.Service<OutboxOptions>("lignum/OutboxOptions")

export class Outbox extends Context.Service<Outbox, {
  /**
   * Checks whether {@link offer} would accept a transaction before it is built, and fails as `offer` would.
   *
   * @param overdue whether an update may cost more than it earns
   */
  readonly weigh: (weight: NamedWeight, overdue?: boolean) => Effect.Effect<void, OutboxBusy | L1Unavailable>
  /** Why {@link weigh} would fail. Raises no alarm, so that the caller can look for a transaction that passes. */
  readonly holdOf: (weight: Weight, overdue: boolean) => Effect.Effect<Hold | undefined, L1Unavailable>
  /**
   * Signs and stores a transaction. Fails if another one is pending, if L1 would refuse it, if its gas costs more than it is worth, or if
   * the operator's budget is exhausted. The next call of `advance` sends it.
   *
   * @param overdue whether an update may cost more than it earns
   */
  readonly offer: (intent: Intent, overdue?: boolean) => Effect.Effect<void, OutboxBusy | CallRefused | L1Unavailable>
  /**
   * Performs the next step for a pending transaction, or for one that a reorganisation removed. Returns whether there was one. Only one
   * fiber of a node calls it, repeatedly. Fails if the store has a transaction that cannot be read and that L1 may still include.
   */
  readonly advance: (news: OutboxNews, overdue: boolean) => Effect.Effect<boolean, OutboxBusy | L1Unavailable>
}>()("lignum/Outbox") {
  static readonly layer: Layer.Layer<Outbox, never, L1 | RollupView | Store | OutboxOptions | Alarms> = Layer.effect(
    Outbox,
    Effect.gen(function*() {
      const options = yield* OutboxOptions
      const sender: Sender = {
        policy: { ...options, replaceAfter: Duration.toMillis(Duration.fromInputUnsafe(options.replaceAfter)) },
        l1: yield* L1,
        view: yield* RollupView,
        store: yield* Store,
        alarms: yield* Alarms,
        holds: yield* makeHoldAlarms,
        earnings: new ConfirmedEarnings(yield* L1, options, yield* Effect.scope),
        memory: { verified: new Set(), refusals: new Map() }
      }
      return Outbox.of({
        weigh: (weight, overdue = false) => weigh(sender, weight, overdue),
        holdOf: (weight, overdue) => holdOf(sender, weight, overdue),
        offer: (intent, overdue = false) => offer(sender, intent, overdue),
        advance: (news, overdue) => advance(sender, news, overdue)
      })
    })
  )
}
