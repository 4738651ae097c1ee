/**
 * Logs and counts each booked run of this prover that another account has settled (ST-12). L1's state has a miss only
 * until the prover's next settled run, and does not say why it happened.
 */
import { Clock, Effect, Option, Stream } from "effect"
import { L1 } from "../../../chains/l1/L1.ts"
import { RollupView } from "../../../chains/l1/RollupView.ts"
import { bookingBy } from "../../../domain/contracts/Bookings.ts"
import type { Activity } from "../../../domain/settling/Activity.ts"
import { explainMiss } from "../../../domain/settling/Leading.ts"
import { logEvent } from "../../../platform/telemetry/Log.ts"
import { countMissedRun } from "../../../platform/telemetry/Measures.ts"
import { currentBlockNoun } from "../../../platform/telemetry/Speaker.ts"
import { Store } from "../../store/Store.ts"

/** The note with the last block of the newest reported miss. With it, a restart reports no miss twice. */
const noteName = "last missed run"

/**
 * Reports each missed run once, also one that was missed while the node was stopped. Never ends.
 *
 * @param activities what the settler does, at every change of its status
 */
export const reportMissedRuns = Effect.fnUntraced(function*(
  activities: Stream.Stream<Activity>
): Effect.fn.Return<void, never, L1 | RollupView | Store> {
  const { account } = yield* L1
  const view = yield* RollupView
  const store = yield* Store
  const unit = yield* currentBlockNoun
  const startedAt = yield* Clock.currentTimeMillis
  let reportedBlock = Number(Option.getOrElse(yield* store.note(noteName), () => 0))
  let lastWait: { readonly lastBlock: number; readonly activity: Activity } | undefined

  const rememberWait = Effect.fnUntraced(function*(activity: Activity) {
    const own = bookingBy((yield* view.present).bookings ?? [], account)
    if (own !== undefined) lastWait = { lastBlock: own.lastBlock, activity }
  })

  const reporting = Stream.runForEach(
    view.changes,
    Effect.fnUntraced(function*({ misses = [], updates }) {
      const miss = misses.find(({ prover }) => prover === account)
      if (miss === undefined || miss.lastBlock <= reportedBlock) return
      const { lastBlock } = miss
      const activity = lastWait?.lastBlock === lastBlock ? lastWait.activity : undefined
      const winner = updates.find(({ event }) => event.to.number >= lastBlock)?.event.submitter
      const facts = { to: lastBlock, ...winner && { winner }, reason: explainMiss(miss, { activity, startedAt }, unit) }
      yield* logEvent("RunMissed", "run is missed: another prover has settled it", facts)
      yield* countMissedRun
      reportedBlock = lastBlock
      yield* store.putNote(noteName, String(lastBlock))
    })
  )
  yield* Effect.raceFirst(Stream.runForEach(activities, rememberWait), reporting)
})
