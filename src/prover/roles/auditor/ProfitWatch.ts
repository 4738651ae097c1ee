/**
 * Records the account's credits and the gas of its commands in the profit book, and reads the gas that the outbox has
 * recorded there.
 */
import { Duration, Effect, Option, Stream } from "effect"
import { L1 } from "../../../chains/l1/L1.ts"
import { exactSince } from "../../../chains/l1/RollupState.ts"
import { type Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import { type Profit, type Totals, unknownNonces } from "../../../domain/outbox/Profit.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { Wakeup } from "../../../platform/time/Wakeup.ts"
import { Store } from "../../store/Store.ts"
import { Outbox } from "../outbox/Outbox.ts"

/** The maximum poll interval. The outbox's loop may run on another host, whose payments trigger nothing here. */
const maxPollInterval = Duration.minutes(5)

/**
 * The maximum number of commands to look up. Each takes about ten requests, and a provider without an archive shows
 * only those of the last minutes.
 */
const maxCommands = 16

/**
 * Finds the account's transactions that the node has not sent, by their nonces, and records the gas of the newest
 * {@link maxCommands}.
 */
const countCommands = Effect.gen(function*() {
  const l1 = yield* L1
  const store = yield* Store
  const used = yield* l1.nextNonce
  // The outbox enters its pending transaction itself, once that is confirmed.
  const before = Math.min(used, Option.getOrUndefined(yield* store.inFlight)?.nonce ?? Infinity)
  const book = yield* store.profitBook
  if (book === undefined || book.checkedNonce === before) return
  const paid = new Map<number, bigint>()
  for (const nonce of unknownNonces(book, before).slice(-maxCommands)) {
    const hash = Option.getOrUndefined(yield* l1.useOf(nonce))?.hash
    const receipt = hash && Option.getOrUndefined(yield* l1.receipt(hash))
    if (receipt !== undefined) paid.set(nonce, receipt.cost)
  }
  yield* store.countCommands({ before, paid })
})

/** Keeps the profit book up to date with credits and commands' gas, and passes each result to `show`. Runs for ever. */
export const watchProfit = Effect.fnUntraced(function*(
  show: (profit: Profit) => Effect.Effect<void>
): Effect.fn.Return<void, never, L1 | Outbox | RollupView | Store> {
  const { account, registry, sender } = yield* L1
  const outbox = yield* Outbox
  const view = yield* RollupView
  const store = yield* Store
  const totalsOf = (seen: Rollup): Totals => {
    const { claimed, credited } = seen.own
    return { owner: `${registry} ${account} ${sender}`, snapshotAt: exactSince(seen) ?? null, credited, claimed }
  }
  const credits = Stream.changes(Stream.map(view.changes, totalsOf))
  const payments = Stream.changesWith(outbox.changes, (before, now) => before.lastEnded === now.lastEnded)
  let lastPoll = { at: Number.NEGATIVE_INFINITY, claimed: 0n }
  const count = Effect.gen(function*() {
    const totals = totalsOf(yield* view.present)
    yield* show(yield* store.countCredits(totals))
    const now = yield* uptime
    const untilNextPoll = lastPoll.at + Duration.toMillis(maxPollInterval) - now
    // Providers count requests. A payout may be that of a command, whose gas should show at once.
    if (totals.claimed === lastPoll.claimed && untilNextPoll > 0) return Duration.millis(untilNextPoll)
    lastPoll = { at: now, claimed: totals.claimed }
    yield* Effect.ignore(countCommands)
    yield* show(yield* store.countCredits(totals))
    return maxPollInterval
  })
  const wakeup = new Wakeup()
  const loops = [wakeup.follow(credits), wakeup.follow(payments), wakeup.loop(count)]
  yield* Effect.all(loops, { concurrency: "unbounded" })
})
