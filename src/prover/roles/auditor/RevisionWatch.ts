/**
 * Raises an alarm if the active `StateUpdate` contract, or its pending successor, has rules that this version of lignum
 * lacks.
 */
import { Effect, Stream } from "effect"
import { L1 } from "../../../chains/l1/L1.ts"
import { type Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import { fetchRevision } from "../../../chains/l1/upgrades/ActiveParameters.ts"
import { isKnownRevision } from "../../../domain/contracts/Revision.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"

/**
 * Checks the contracts' revision at each change of the view.
 *
 * @param tell receives why no rewards are audited, or `undefined` if they are
 */
export const watchRevision = Effect.fnUntraced(function*(
  tell: (unaudited: string | undefined) => Effect.Effect<void>
): Effect.fn.Return<void, never, Alarms | L1 | RollupView> {
  const alarms = yield* Alarms
  const l1 = yield* L1
  const { changes } = yield* RollupView

  let wasActive = false

  const checkRevision = Effect.fnUntraced(function*({ predecessors, successor }: Rollup) {
    const active = yield* fetchRevision(l1, predecessors)
    const isActive = !isKnownRevision(active)
    const reason = `this version of lignum does not know the contracts' revision ${active}`
    if (isActive !== wasActive) yield* tell(isActive ? reason : undefined)
    wasActive = isActive
    const revision = isActive || successor === null ? active : yield* fetchRevision(l1, successor.contract)
    const unknown = { _tag: "RevisionUnknown", revision, isActive } as const
    yield* alarms.observe("the revision", isKnownRevision(revision) ? undefined : unknown)
  })

  // If L1 does not answer, the alarm stays as it is. That has an alarm of its own.
  const newest = Stream.buffer(changes, { capacity: 1, strategy: "sliding" })
  yield* Stream.runForEach(newest, (seen) => Effect.ignore(checkRevision(seen)))
})
