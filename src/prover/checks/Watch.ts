/**
 * Makes checks beside a node. What they find is an alarm until it is cured, unless waiting cannot cure it.
 */
import { Effect } from "effect"
import { type Condition, NodeUnfit, severityOf, subjectOf } from "../../domain/Condition.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import type { Check } from "./Check.ts"

const isSameAlarm = (one: Condition, other: Condition | undefined): boolean => one._tag === other?._tag && subjectOf(one) === subjectOf(other)

/** Makes a check until it finds nothing. Fails if it finds what waiting cannot cure. */
export const awaitSound = Effect.fnUntraced(function*<R>({ look, needs, subject }: Check<R>): Effect.fn.Return<void, NodeUnfit, R | Alarms> {
  const alarms = yield* Alarms
  const finder = `the check of ${subject}`
  let raised: Condition | undefined
  while (true) {
    const condition = yield* look
    // A check that needs L1 learns nothing while L1 is down, so its alarm stays on. The outage has an alarm of its own.
    if (condition?._tag !== "L1Unavailable" || needs === undefined) {
      if (raised !== undefined && !isSameAlarm(raised, condition)) yield* alarms.end(raised._tag, subjectOf(raised), finder)
      if (condition === undefined) return
      if (severityOf(condition) === "fatal") return yield* new NodeUnfit({ condition })
      yield* alarms.raise(condition, finder)
      raised = condition
    }
    yield* Effect.sleep("10 seconds")
  }
})

/** Makes a check for ever. */
export const keepWatching = <R>(check: Check<R>): Effect.Effect<never, NodeUnfit, R | Alarms> =>
  Effect.forever(Effect.andThen(awaitSound(check), Effect.sleep("10 minutes")))
