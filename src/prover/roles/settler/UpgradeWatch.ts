/**
 * Raises alarms when a successor of the `StateUpdate` contract is pending (ST-10), and when the active contract does
 * not accept this node's proofs (ST-11).
 */
import { Context, Effect, Equal, Option, Predicate, Schedule, Stream } from "effect"
import { L1, type L1Unavailable, systemIdOf } from "../../../chains/l1/L1.ts"
import type { RollupState } from "../../../chains/l1/RollupState.ts"
import { findSystemId } from "../../../chains/l1/upgrades/SystemIds.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import type { Address } from "../../../domain/Hash.ts"
import { allSystems, type ProofSystem } from "../../../proofs/ProofSystem.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { type Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import { retry, type RetryOptions } from "../../../platform/telemetry/Retry.ts"

/** The upgrade status of the `StateUpdate` contract. */
export interface UpgradeState extends Pick<RollupState, "predecessors" | "switchedOff"> {
  /** Null once the successor has expired. */
  readonly successor: RollupState["successor"]
  /** The successor, even after it has expired. The node's `join.json` may describe that contract. */
  readonly named: RollupState["successor"]
}

/** The node's systems whose proofs L1 does not take now, such as those of a successor. */
export const SpareSystems = Context.Reference<ReadonlyArray<ProofSystem["Service"]>>("lignum/SpareSystems", {
  defaultValue: () => []
})

/** Whether the node lacks the active keys. It then proves nothing. */
export class IsPaused extends Context.Service<IsPaused, boolean>()("lignum/IsPaused") {}

const asking: RetryOptions<L1Unavailable> = {
  what: "ask L1 which proofs it takes",
  pause: "15 seconds",
  reportAfter: "5 minutes",
  alarm: ({ message }) => ({ _tag: "L1Unavailable", reason: message })
}

type Timelock = Pick<ProtocolParameters, "successionDelay">

/**
 * Returns the successor that can still be installed. L1 keeps an expired one until the next proposal, which may never
 * come.
 */
export const pendingSuccessor = (
  { block, successor }: Rollup,
  { successionDelay }: Timelock
): UpgradeState["successor"] => {
  return successor !== null && block.timestamp <= successor.dueAt + BigInt(successionDelay) ? successor : null
}

/** Calls `ask` when the upgrade status changes or a successor expires, and again every five minutes. */
export const onUpgradeStateChange = Effect.fnUntraced(function*(
  parameters: Timelock,
  ask: (office: UpgradeState) => Effect.Effect<void, L1Unavailable>
) {
  const { changes } = yield* RollupView
  yield* changes.pipe(
    Stream.map((rollup): UpgradeState => {
      const { predecessors, successor: named, switchedOff } = rollup
      return { predecessors, successor: pendingSuccessor(rollup, parameters), named, switchedOff }
    }),
    Stream.changesWith((left, right) => Equal.equals(left, right)),
    // A provider that is behind may answer for the state before the change. So the node asks again, also without one.
    Stream.switchMap((office) => Stream.fromEffectSchedule(retry(ask(office), asking), Schedule.spaced("5 minutes"))),
    Stream.runDrain
  )
})

/** Finds the id under which the active `StateUpdate` contract, or its successor, accepts a system's proofs. */
export const idOnL1 = (
  l1: L1["Service"],
  { id: name, verifyingKeys }: ProofSystem["Service"],
  successor?: Address
): Effect.Effect<number | undefined, L1Unavailable> =>
  findSystemId(systemIdOf(l1, name), (id) => l1.takesProofs(id, verifyingKeys, successor))

/** Raises and ends the alarms `ProofsNotTaken` and `SuccessorNamed`. */
export const watchUpgrades = Effect.fnUntraced(function*(parameters: Timelock) {
  const alarms = yield* Alarms
  const l1 = yield* L1
  const systems = [...yield* allSystems, ...yield* SpareSystems]
  const { id } = systems[0]!
  const isAnyTaken = (contract?: Address): Effect.Effect<boolean, L1Unavailable> => {
    const takes = (system: ProofSystem["Service"]) => Effect.map(idOnL1(l1, system, contract), Predicate.isNotUndefined)
    return Effect.map(Effect.findFirst(systems, takes), Option.isSome)
  }

  const updateAlarms = Effect.fnUntraced(function*({ predecessors, successor, switchedOff }: UpgradeState) {
    // A successor numbers its verifiers anew, and may have had other keys under this number.
    const isSwitchedOff = predecessors === 0 && switchedOff.includes(systemIdOf(l1, id))
    yield* alarms.observe(
      "office",
      (yield* isAnyTaken()) ? undefined : { _tag: "ProofsNotTaken", system: id, ...isSwitchedOff && { isSwitchedOff } }
    )
    if (successor === null) return yield* alarms.observe("successor", undefined)
    const { contract, dueAt } = successor
    const takesProofs = yield* isAnyTaken(contract)
    yield* alarms.observe("successor", { _tag: "SuccessorNamed", contract, dueAt, takesProofs })
  })

  return yield* onUpgradeStateChange(parameters, updateAlarms)
})
