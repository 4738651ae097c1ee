/**
 * The outbox's loop. It brings the stored transactions forward, and watches the balance. It asks L1 only when an
 * answer can have changed, because providers count requests.
 */
import { type Duration, Effect, Option, Stream, SubscriptionRef } from "effect"
import type { Rollup } from "../../../chains/l1/RollupView.ts"
import { fewUpdates, updatesAt, updatesLeft, usualUpdateGas } from "../../../domain/outbox/Budget.ts"
import type { AccountFacts } from "../../../domain/outbox/NextStep.ts"
import type { Outgoing } from "../../../domain/outbox/Outgoing.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { Wakeup } from "../../../platform/time/Wakeup.ts"
import type { Fence } from "../../store/Fence.ts"
import { readAccount, readFlight } from "./OutboxFacts.ts"
import { makeOrObstacle } from "./OrObstacle.ts"
import { type Look, publish, type Sender, unclaimedIn } from "./Sender.ts"
import { performNextStep } from "./Steps.ts"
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
  now - look.at < quietInterval

/** The gas of the newest update of any prover. */
const lastUpdateGas = Effect.fnUntraced(function*({ l1, memory, view }: Sender) {
  const last = (yield* view.present).updates.at(-1)
  if (last === undefined) return usualUpdateGas
  const receipt = yield* Effect.orElseSucceed(l1.receipt(last.event.at.transaction), Option.none)
  if (Option.isSome(receipt)) memory.updateGas = receipt.value.gasUsed
  return memory.updateGas ?? usualUpdateGas
})

const checkBalance = Effect.fnUntraced(function*(sender: Sender, { balance, market, spendings }: AccountFacts) {
  const { alarms, l1, memory, view } = sender
  memory.balanceCheckedAt = yield* uptime
  const updates = updatesLeft(balance, spendings) ?? updatesAt(market, balance, yield* lastUpdateGas(sender))
  const low = { _tag: "AccountLow", account: l1.sender, balance, updates } as const
  const alarm = updates < fewUpdates ? { ...low, ...unclaimedIn(yield* view.present) } : undefined
  memory.lowBalance = alarm?.balance
  yield* alarms.observe("outbox balance", alarm)
})

/** Makes the balance's check due if a low account has got ether, so that its alarm does not ask for more. */
const noticeTopUp = Effect.fnUntraced(function*({ l1, memory }: Sender, { block }: Rollup) {
  if (memory.lowBalance === undefined || memory.topUpCheckedIn === block.hash) return
  memory.topUpCheckedIn = block.hash
  if ((yield* l1.balance) > memory.lowBalance) memory.balanceCheckedAt = memory.lastLook = undefined
})

/** Performs a transaction's next step. Returns the L1 block that has included it, if any. */
const bringForward = (sender: Sender, outgoing: Outgoing, account: AccountFacts) =>
  Effect.gen(function*() {
    // Others may be able to write to the store, at any time.
    for (const variant of outgoing.variants) yield* sender.l1.checkOwn({ ...variant, nonce: outgoing.nonce })
    const flight = yield* readFlight(sender, outgoing, account)
    // A replacement needs room in the budget, too.
    if (flight.included === undefined) yield* sender.earnings.confirm(account.spendings, flight.worst, false)
    yield* performNextStep(sender, { account: { ...account, earnings: sender.earnings.known }, flight })
    return flight.included?.block
  }).pipe(Effect.catchTag(
    "TransactionForeign",
    Effect.fnUntraced(function*({ reason }) {
      const { hash } = outgoing.newest
      yield* sender.alarms.observe(`outbox ${hash}`, { _tag: "StoredTransactionForeign", hash, reason })
      yield* sender.store.settleOutgoing(outgoing.id, "abandoned")
      yield* publish(sender, {
        pending: undefined,
        lastEnded: { outgoing, succeeded: false, paid: 0n, transaction: hash }
      })
      return undefined
    })
  ))

/** Asks L1, and performs a step if there is a transaction. Returns whether there is one. */
const look = Effect.fnUntraced(function*(sender: Sender, pending: Outgoing | undefined) {
  const { l1, memory, view } = sender
  const { block, reorganisations, tip } = yield* view.present
  const at = yield* uptime
  const checksBalance = at - (memory.balanceCheckedAt ?? -Infinity) >= balanceInterval
  const known = pending !== undefined || checksBalance ? yield* readAccount(sender) : undefined
  if (known !== undefined && checksBalance) yield* checkBalance(sender, known)
  if (known !== undefined) yield* publish(sender, { balance: known.balance })
  // A removed transaction goes first: it has the lower nonce, and L1 includes no later one before it.
  const removed = yield* storedRemoved(sender, known?.nextNonce ?? (yield* l1.nextNonce))
  const outgoing = removed ?? pending
  const includedIn = outgoing && (yield* bringForward(sender, outgoing, known ?? (yield* readAccount(sender))))
  const seen = { at, block, tip, reorganisations, pending: pending?.newest.hash, includedIn }
  memory.lastLook = removed === undefined ? seen : undefined
  return outgoing !== undefined
})

/** Whether anything can have changed since the last look. */
const needsLook = ({ memory, policy }: Sender, pending: Outgoing | undefined, rollup: Rollup, now: number): boolean => {
  const { balanceCheckedAt, lastLook: last } = memory
  if (last === undefined || last.pending !== pending?.newest.hash) return true
  const isNewBlock = rollup.block.hash !== last.block.hash
  if (pending === undefined) return isNewBlock && (balanceCheckedAt === undefined || !isQuietSince(last, rollup, now))
  if (!isNewBlock) return now - last.at >= Math.min(pendingInterval, policy.replaceAfter)
  // Only the last confirmation needs a fresh receipt.
  const isConfirming = last.includedIn !== undefined && rollup.block.number - last.includedIn + 1 < policy.confirmations
  return !(isConfirming && isQuietSince(last, rollup, now))
}

export const advance = Effect.fn("Outbox.advance")(function*(sender: Sender) {
  const { memory, policy: { confirmations }, view } = sender
  const rollup = yield* view.present
  const pending = yield* storedPending(sender)
  if (pending === undefined) yield* noticeTopUp(sender, rollup)
  if (needsLook(sender, pending, rollup, yield* uptime)) return yield* look(sender, pending)
  const includedIn = memory.lastLook?.includedIn
  if (pending !== undefined && includedIn !== undefined && rollup.block.hash !== memory.lastLook?.block.hash) {
    const depth = rollup.block.number - includedIn + 1
    const activity = { _tag: "Confirming", subject: pending.subject, depth, confirmations } as const
    yield* publish(sender, { pending: { outgoing: pending, activity } })
  }
  return pending !== undefined
})

/** An idle loop sleeps until L1 has a new block or a role has stored a transaction, on any host. */
export const run = (sender: Sender, tick: Duration.Input): Effect.Effect<never, never, Fence> =>
  Effect.suspend(() => {
    const wakeup = new Wakeup()
    const orObstacle = makeOrObstacle("send its transactions")
    const round = Effect.gen(function*() {
      const outcome = yield* orObstacle(advance(sender))
      const [isBusy, obstacle] = typeof outcome === "boolean" ? [outcome, undefined] : [true, outcome]
      const before = yield* SubscriptionRef.get(sender.state)
      // A transaction that cannot be read, or that another host has concluded, is gone without an end.
      const pending = isBusy ? before.pending : undefined
      const isSame = before.isKnown && before.obstacle === obstacle && before.pending === pending
      if (!isSame) yield* publish(sender, { isKnown: true, obstacle, pending })
      return isBusy ? tick : quietInterval
    })
    const changes = Stream.merge(sender.view.changes, sender.store.offers)
    return Effect.raceFirst(wakeup.loop(round), Effect.andThen(wakeup.follow(changes), Effect.never))
  }).pipe(Effect.provideService(Alarms, sender.alarms), Effect.ensuring(publish(sender, { isKnown: false })))
