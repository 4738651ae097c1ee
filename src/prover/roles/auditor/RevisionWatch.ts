/**
 * Asks the operator to update lignum if the active state update, or the named one, has rules that this version lacks.
 */
import { Effect, Stream } from "effect"
import { L1 } from "../../../chains/l1/L1.ts"
import { type Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import { askRevision } from "../../../chains/l1/office/RulesInOffice.ts"
import { isKnownRevision } from "../../../domain/contracts/Revision.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"

export const watchRevision: Effect.Effect<void, never, Alarms | L1 | RollupView> = Effect.gen(function*() {
  const alarms = yield* Alarms
  const l1 = yield* L1
  const { changes } = yield* RollupView

  const look = Effect.fnUntraced(function*({ predecessors, successor }: Rollup) {
    const active = yield* askRevision(l1, predecessors)
    const isActive = !isKnownRevision(active)
    const revision = isActive || successor === null ? active : yield* askRevision(l1, successor.contract)
    const unknown = { _tag: "RevisionUnknown", revision, isActive } as const
    yield* alarms.observe("the revision", isKnownRevision(revision) ? undefined : unknown)
  })

  // If L1 does not answer, the alarm stays as it is. That has an alarm of its own.
  const newest = Stream.buffer(changes, { capacity: 1, strategy: "sliding" })
  yield* Stream.runForEach(newest, (seen) => Effect.ignore(look(seen)))
})
