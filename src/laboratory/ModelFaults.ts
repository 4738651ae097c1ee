/**
 * Faults of the model's L1 that take more than one call. Random simulations and `lignum/testing` share them.
 */
import { Effect, Result } from "effect"
import { installSuccessor } from "../domain/contracts/Succession.ts"
import type { Address } from "../domain/Hash.ts"
import { type Mined, ModelChain } from "./ModelChain.ts"

/** Names a successor of the state update with other keys, and installs it without the week between the two (ST-10). */
export const upgradeKeys = Effect.fnUntraced(function*(
  successor: Address,
  keys: string
): Effect.fn.Return<void, never, ModelChain> {
  yield* (yield* ModelChain).amend((state, dueAt) => {
    const systems = new Map([...state.systems].map(([id, system]) => [id, { ...system, keys }]))
    const office = { ...state.office, named: { stateUpdate: successor, systems, dueAt } }
    const installed = Result.getOrThrow(installSuccessor({ ...state, office }, dueAt))
    return {
      state: { ...state, ...installed.state },
      effects: [{ _tag: "SuccessorNamed", successor, dueAt }, ...installed.effects]
    }
  })
})

/** Replaces L1's newest blocks, unless they have a revert or an upgrade. Returns whether it did. */
export const reorganise = Effect.fnUntraced(function*(
  depth: number,
  keep: (mined: Mined) => boolean
): Effect.fn.Return<boolean, never, ModelChain> {
  const chain = yield* ModelChain
  const events = (yield* chain.blocks).slice(-depth).flatMap(({ events }) => events)
  // A ledger follows a revert only once it is final, and the model follows it at once. A successor becomes active here
  // without a transaction, so no new block could repeat that.
  if (events.some(({ _tag }) => _tag === "CheckpointsReverted" || _tag === "SuccessorInstalled")) return false
  yield* chain.reorg(depth, keep)
  return true
})
