/**
 * Runs checks beside a node. A finding is an alarm until it is fixed. One that waiting cannot fix stops the node.
 */
import { Effect } from "effect"
import { type Condition, NodeUnfit, severityOf } from "../../domain/Condition.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import type { Check } from "./Check.ts"

/**
 * Repeats a check every 10 seconds until it passes, and raises its finding as an alarm. Fails with `NodeUnfit` on a
 * fatal finding.
 */
export const awaitSound = Effect.fnUntraced(
  function*<R>({ look, needs, subject }: Check<R>): Effect.fn.Return<void, NodeUnfit, R | Alarms> {
    const alarms = yield* Alarms
    let reported: Condition | undefined
    while (true) {
      const first = yield* look
      // Each new finding is confirmed by a second run (`lookTwice`), but an alarm that is on is not.
      const isNew = first !== undefined && first._tag !== reported?._tag
      const condition = isNew ? yield* look : first
      reported = condition
      // A check that needs L1 learns nothing while L1 is down, so its alarm stays on. The outage has an alarm of its
      // own.
      if (condition?._tag !== "L1Unavailable" || needs === undefined) {
        if (condition !== undefined && severityOf(condition) === "fatal") return yield* new NodeUnfit({ condition })
        yield* alarms.observe(`the check of ${subject}`, condition, { after: 0 })
        if (condition === undefined) return
      }
      yield* Effect.sleep("10 seconds")
    }
  }
)

/** Repeats a check for ever, ten minutes after each pass. */
export const keepWatching = <R>(check: Check<R>): Effect.Effect<never, NodeUnfit, R | Alarms> =>
  Effect.forever(Effect.andThen(awaitSound(check), Effect.sleep("10 minutes")))
