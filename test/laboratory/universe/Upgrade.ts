/**
 * An upgrade of the verifying keys: the validators put a state update with other keys in office (ST-10).
 */
import { Effect, Result } from "effect"
import type { State } from "../../../src/domain/contracts/Settlement.ts"
import { installSuccessor } from "../../../src/domain/contracts/Succession.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import type { FaultOf } from "./Plan.ts"

export const keysAfter = ({ at }: FaultOf<"KeyUpgrade">): string => ` of second ${at}`

/** Names the successor and installs it, without the week between the two. */
export const upgradeKeys = Effect.fnUntraced(function*(fault: FaultOf<"KeyUpgrade">) {
  const chain = yield* ModelChain
  const successor = simulatedAccount(1_000 + fault.at)
  yield* chain.amend((state: State, dueAt: bigint) => {
    const systems = new Map([...state.systems].map(([id, system]) => [id, { ...system, keys: keysAfter(fault) }]))
    const office = { ...state.office, named: { stateUpdate: successor, systems, dueAt } }
    const installed = Result.getOrThrow(installSuccessor({ ...state, office }, dueAt))
    return {
      state: { ...state, ...installed.state },
      effects: [{ _tag: "SuccessorNamed", successor, dueAt }, ...installed.effects]
    }
  })
})
