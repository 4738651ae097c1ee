/**
 * Enters the account's credits into the book of its profit, and reads the gas that the outbox has entered there.
 */
import { Effect, Stream } from "effect"
import { L1 } from "../../../chains/l1/L1.ts"
import { exactSince } from "../../../chains/l1/RollupState.ts"
import { type Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import type { Profit, Totals } from "../../../domain/outbox/Profit.ts"
import { Wakeup } from "../../../platform/time/Wakeup.ts"
import { Store } from "../../store/Store.ts"
import { Outbox } from "../outbox/Outbox.ts"

/** The outbox's loop may run on another host, whose payments wake no one here. */
const longestPause = "5 minutes"

export const watchProfit = Effect.fnUntraced(function*(
  show: (profit: Profit) => Effect.Effect<void>
): Effect.fn.Return<void, never, L1 | Outbox | RollupView | Store> {
  const { account, registry, sender } = yield* L1
  const [outbox, view, store] = [yield* Outbox, yield* RollupView, yield* Store]
  const totalsOf = (seen: Rollup): Totals => {
    const { claimed, credited } = seen.own
    return { owner: `${registry} ${account} ${sender}`, snapshotAt: exactSince(seen) ?? null, credited, claimed }
  }
  const credits = Stream.changes(Stream.map(view.changes, totalsOf))
  const payments = Stream.changesWith(outbox.changes, (before, now) => before.lastEnded === now.lastEnded)
  const count = view.present.pipe(Effect.map(totalsOf), Effect.flatMap(store.countCredits), Effect.flatMap(show))
  const wakeup = new Wakeup()
  const loops = [wakeup.follow(credits), wakeup.follow(payments), wakeup.loop(Effect.as(count, longestPause))]
  yield* Effect.all(loops, { concurrency: "unbounded" })
})
