/**
 * Finds the prover that may prove an update again, and its reward (RW-4).
 *
 * Known limit: a prover that registers right before a checkpoint changes whom L1 chooses. It gains one more chance to
 * be chosen, for a tenth of one update's pots, and must lock a bond for a day.
 *
 * Known limit: the submitter can steer who gets the right to the redundant proof, by choosing where the update ends. A
 * submitter that wins all races can give its own second account every such right, with the rolled-over shares (RW-12).
 * That account must still really prove the blocks again.
 */
import { type Address, type CheckpointId, zeroAddress } from "../Hash.ts"
import type { StatedTransition } from "./Transition.ts"
import { proverAt, type Provers } from "./Provers.ts"
import type { Registry } from "./Registry.ts"

/** A turn-holder's proof of an earlier transition. */
export interface Redundancy {
  readonly transition: StatedTransition
  readonly system: number
  /** The leaf provers of this proof, one for each block. */
  readonly provers: ReadonlyArray<Address>
  readonly mergers: ReadonlyArray<Address>
}

/**
 * Finds the prover that may prove an update again. The first checkpoint that continues the update draws one of the
 * provers of that time. If it draws the account that was paid for the submission, the next prover in order takes the
 * turn. Returns the zero address if there is no other prover.
 *
 * @param parent of that checkpoint
 * @param payee the account that was paid for the submission; the zero address if none was
 */
export const redundancyHolder = (
  registry: Registry,
  provers: Provers,
  parent: CheckpointId,
  payee: Address
): Address => {
  const { continuedAmong, depth } = registry.records.get(parent)!
  const at = (position: number) => proverAt(provers, BigInt(position), continuedAmong).prover
  const first = at(depth + 1)
  const holder = first === payee ? at(depth + 2) : first
  return holder === payee ? zeroAddress : holder
}
