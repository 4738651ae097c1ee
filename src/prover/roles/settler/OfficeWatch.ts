/**
 * Tells the operator when the validators name a successor of the state update (ST-10), and when the state update in office does not take this
 * node's proofs (ST-11).
 */
import { Effect, Equal, Schedule, Stream } from "effect"
import { L1, type L1Unavailable, systemIdOf } from "../../../chains/l1/L1.ts"
import type { RollupState } from "../../../chains/l1/RollupState.ts"
import { allSystems } from "../../../proofs/ProofSystem.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { RollupView } from "../../../chains/l1/RollupView.ts"
import { retry, type RetryOptions } from "../../../platform/telemetry/Retry.ts"

/** What the validators decided about the state update. */
export type Office = Pick<RollupState, "predecessors" | "successor" | "switchedOff">

const asking: RetryOptions<L1Unavailable> = {
  what: "ask L1 which proofs it takes",
  pause: "15 seconds",
  reportAfter: "5 minutes",
  alarm: ({ message }) => ({ _tag: "L1Unavailable", reason: message })
}

/** Asks L1 when the validators have decided about the state update. */
export const followOffice = Effect.fnUntraced(function*(ask: (office: Office) => Effect.Effect<void, L1Unavailable>) {
  const { changes } = yield* RollupView
  yield* changes.pipe(
    Stream.map(({ predecessors, successor, switchedOff }): Office => ({ predecessors, successor, switchedOff })),
    Stream.changesWith((left, right) => Equal.equals(left, right)),
    // A provider that is behind may answer for the state before the change. So the node asks again, also without one.
    Stream.switchMap((office) => Stream.fromEffectSchedule(retry(ask(office), asking), Schedule.spaced("5 minutes"))),
    Stream.runDrain
  )
})

/** Raises the alarms. */
export const watchOffice = Effect.gen(function*() {
  const alarms = yield* Alarms
  const l1 = yield* L1
  const systems = yield* allSystems
  const [{ id, verifyingKeys }] = systems

  const look = Effect.fnUntraced(function*({ successor }: Office) {
    const isTaken = yield* l1.takesProofs(systemIdOf(l1, id), verifyingKeys)
    yield* alarms.observe("office", isTaken ? undefined : { _tag: "ProofsNotTaken", system: id })
    if (successor === null) return yield* alarms.observe("successor", undefined)
    const { contract, dueAt } = successor
    const taken = yield* Effect.filter(systems, ({ id, verifyingKeys }) => l1.takesProofs(systemIdOf(l1, id), verifyingKeys, contract))
    yield* alarms.observe("successor", { _tag: "SuccessorNamed", contract, dueAt, takesProofs: taken.length > 0 })
  })

  return yield* followOffice(look)
})
