/**
 * Reads the stored transactions that L1 may still include. One that cannot be read holds back all
 * others, because its nonce and its cost are still at stake.
 */
import { Effect, Option } from "effect"
import type { L1Unavailable } from "../../../chains/l1/L1.ts"
import { firstSeen } from "../../../domain/FirstSeen.ts"
import type { OutboxBusy } from "../../../domain/outbox/OutboxActivity.ts"
import { day } from "../../../domain/outbox/Budget.ts"
import type { Outgoing } from "../../../domain/outbox/Outgoing.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import type { Fence } from "../../store/Fence.ts"
import type { TransactionUnreadable } from "../../store/Store.ts"
import { recentAccount } from "./OutboxFacts.ts"
import { failWithHold, type OutboxContext } from "./OutboxContext.ts"

type Stored<A> = Effect.Effect<A, OutboxBusy | L1Unavailable, Fence>

/** Reads what L1 charged for a nonce. Undefined if L1 does not show it. */
const readSpending = Effect.fnUntraced(function*({ l1 }: OutboxContext, nonce: number) {
  const hash = Option.getOrUndefined(yield* l1.useOf(nonce))?.hash
  const receipt = hash === undefined ? undefined : Option.getOrUndefined(yield* l1.receipt(hash))
  return receipt &&
    { outcome: receipt.succeeded ? "done" : "reverted", cost: receipt.cost, paid: receipt.cost } as const
})

/**
 * Abandons an unreadable transaction once its nonce is used, or L1 has shown nothing of it for a day. Until then, it
 * fails with a hold.
 */
const abandonUnreadable = Effect.fnUntraced(
  function*(sender: OutboxContext, { id, nonce, reason }: TransactionUnreadable) {
    const { memory, store } = sender
    const { nextNonce, now, pendingNonce } = yield* recentAccount(sender)
    if (nextNonce > nonce) {
      memory.balanceCheckedAt = undefined
      return yield* store.settleOutgoing(id, "abandoned", yield* readSpending(sender, nonce))
    }
    const at = yield* uptime
    memory.unreadable = firstSeen(pendingNonce > nextNonce ? undefined : memory.unreadable, id, at)
    const resumesAt = now + day - (at - memory.unreadable.at)
    if (now >= resumesAt) return yield* store.settleOutgoing(id, "abandoned")
    const hold = { _tag: "StoredTransactionUnreadable", id, nonce, reason, resumesAt } as const
    return yield* failWithHold(sender, "the next transaction", hold)
  }
)

/**
 * Runs a read of the store, and repeats it after abandoning an unreadable transaction. Fails with a hold if it is too
 * early to abandon that one.
 */
const retryPastUnreadable = <A>(sender: OutboxContext, read: Effect.Effect<A, TransactionUnreadable>): Stored<A> =>
  Effect.catch(
    read,
    (unreadable) => Effect.andThen(abandonUnreadable(sender, unreadable), retryPastUnreadable(sender, read))
  )

/** Reads the pending transaction. */
export const storedPending = (sender: OutboxContext): Stored<Outgoing | undefined> =>
  Effect.map(retryPastUnreadable(sender, sender.store.inFlight), Option.getOrUndefined)

/** Finds the first confirmed transaction that a reorg has removed. */
export const findReorgedTransaction = (sender: OutboxContext, nextNonce: number): Stored<Outgoing | undefined> =>
  Effect.map(retryPastUnreadable(sender, sender.store.confirmedFrom(nextNonce)), ([first]) => first)
