/**
 * Brings the stored transactions forward, and watches the balance. It asks L1 only when an answer
 * can have changed, because providers count requests.
 */
import { Clock, Effect, Option } from "effect"
import type { Rollup } from "../../../chains/l1/RollupView.ts"
import { fewUpdates, updatesAt, updatesLeft, usualUpdateGas } from "../../../domain/outbox/Budget.ts"
import type { AccountFacts } from "../../../domain/outbox/NextStep.ts"
import type { Outgoing } from "../../../domain/outbox/Outgoing.ts"
import { readAccount, readFlight } from "./Facts.ts"
import type { Look, Sender } from "./Sender.ts"
import { type OutboxNews, performNextStep } from "./Steps.ts"
import { storedPending, storedRemoved } from "./Stored.ts"

// All in milliseconds.
/** How often to check a pending transaction when there is no new L1 block. It is longer than a slot. */
const pendingInterval = 15_000
/** How often to check for a removed transaction when nothing hints at a reorganisation. */
const quietInterval = 5 * 60_000
/** How often to check the balance while nothing is sent. */
const balanceInterval = 10 * 60_000

/** Whether L1 has only grown since a recent look, as far as the view shows. */
const isQuietSince = (look: Look, { block, reorganisations, tip }: Rollup, now: number): boolean =>
  (block.number > look.block.number || block.hash === look.block.hash) &&
  reorganisations === look.reorganisations &&
  tip.hash === look.tip.hash &&
  Math.abs(now - look.at) < quietInterval

/** The gas of the newest update of any prover. */
const lastUpdateGas = Effect.fnUntraced(function*({ l1, view }: Sender) {
  const last = (yield* view.present).updates.at(-1)
  if (last === undefined) return usualUpdateGas
  const receipt = yield* Effect.orElseSucceed(l1.receipt(last.event.at.transaction), Option.none)
  return Option.isSome(receipt) ? receipt.value.gasUsed : usualUpdateGas
})

const checkBalance = Effect.fnUntraced(function*(sender: Sender, facts: AccountFacts, news: OutboxNews) {
  const { alarms, l1, memory } = sender
  const { balance, market, now, spendings } = facts
  memory.balanceCheckedAt = now
  const updates = updatesLeft(balance, spendings) ?? updatesAt(market, balance, yield* lastUpdateGas(sender))
  if (updates < fewUpdates) yield* alarms.raise({ _tag: "AccountLow", account: l1.sender, balance, updates })
  else yield* alarms.end("AccountLow")
  yield* news.balance(balance)
})

/** Fails unless this node signed all variants. Others may be able to write to the store. */
const checkOwn = Effect.fnUntraced(function*({ l1, memory: { verified } }: Sender, { nonce, variants }: Outgoing) {
  for (const variant of variants) {
    if (!verified.has(variant.hash)) yield* l1.checkOwn({ ...variant, nonce })
    verified.add(variant.hash)
  }
})

/** Performs a transaction's next step. Returns the L1 block that has included it, if any. */
const bringForward = (sender: Sender, outgoing: Outgoing, account: AccountFacts, news: OutboxNews, overdue: boolean) =>
  Effect.gen(function*() {
    yield* checkOwn(sender, outgoing)
    const flight = yield* readFlight(sender, outgoing, account)
    // A replacement needs room in the budget, too.
    if (flight.included === undefined) yield* sender.earnings.confirm(account.spendings, flight.worst, false)
    yield* performNextStep(sender, { account: { ...account, earnings: sender.earnings.known }, flight, news, overdue })
    return flight.included?.block
  }).pipe(Effect.catchTag(
    "TransactionForeign",
    Effect.fnUntraced(function*({ reason }) {
      yield* sender.alarms.raise({ _tag: "StoredTransactionForeign", hash: outgoing.newest.hash, reason })
      yield* sender.store.settleOutgoing(outgoing.id, "abandoned")
      yield* news.ended(outgoing, false, 0n)
      return undefined
    })
  ))

/** Asks L1, and performs a step if there is a transaction. Returns whether there is one. */
const look = Effect.fnUntraced(function*(sender: Sender, pending: Outgoing | undefined, news: OutboxNews, overdue: boolean) {
  const { l1, memory, view } = sender
  const { block, reorganisations, tip } = yield* view.present
  const at = yield* Clock.currentTimeMillis
  const checksBalance = Math.abs(at - (memory.balanceCheckedAt ?? -Infinity)) >= balanceInterval
  const known = pending !== undefined || checksBalance ? yield* readAccount(sender) : undefined
  if (known !== undefined) yield* checksBalance ? checkBalance(sender, known, news) : news.balance(known.balance)
  // A removed transaction goes first: it has the lower nonce, and L1 includes no later one before it.
  const removed = yield* storedRemoved(sender, known?.nextNonce ?? (yield* l1.nextNonce))
  const outgoing = removed ?? pending
  const includedIn = outgoing &&
    (yield* bringForward(sender, outgoing, known ?? (yield* readAccount(sender)), news, overdue))
  memory.lastLook = removed === undefined ? { at, block, tip, reorganisations, pending: pending?.newest.hash, includedIn } : undefined
  return outgoing !== undefined
})

/** Whether anything can have changed since the last look. */
const needsLook = ({ memory, policy }: Sender, pending: Outgoing | undefined, rollup: Rollup, now: number): boolean => {
  const { balanceCheckedAt, lastLook: last } = memory
  if (last === undefined || last.pending !== pending?.newest.hash) return true
  const isNewBlock = rollup.block.hash !== last.block.hash
  if (pending === undefined) return isNewBlock && (balanceCheckedAt === undefined || !isQuietSince(last, rollup, now))
  if (!isNewBlock) return Math.abs(now - last.at) >= Math.min(pendingInterval, policy.replaceAfter)
  // Only the last confirmation needs a fresh receipt.
  const isConfirming = last.includedIn !== undefined && rollup.block.number - last.includedIn + 1 < policy.confirmations
  return !(isConfirming && isQuietSince(last, rollup, now))
}

export const advance = Effect.fn("Outbox.advance")(function*(sender: Sender, news: OutboxNews, overdue: boolean) {
  const { holds, memory, policy: { confirmations }, view } = sender
  yield* holds.tidy
  const rollup = yield* view.present
  const pending = yield* storedPending(sender)
  if (needsLook(sender, pending, rollup, yield* Clock.currentTimeMillis)) {
    return yield* look(sender, pending, news, overdue)
  }
  const includedIn = memory.lastLook?.includedIn
  if (pending !== undefined && includedIn !== undefined && rollup.block.hash !== memory.lastLook?.block.hash) {
    const depth = rollup.block.number - includedIn + 1
    yield* news.waits(pending, { _tag: "Confirming", subject: pending.subject, depth, confirmations })
  }
  return pending !== undefined
})
