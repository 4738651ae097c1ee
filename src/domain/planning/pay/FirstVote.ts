/**
 * Decides which blocks a node proves at a loss to earn its vote on the price (OC-3, FM-3).
 *
 * Only votes raise the price, and only paid provers may vote. So if the price is too low for all provers of a new
 * rollup, nothing would ever settle. A node that cannot vote yet therefore proves one update within its allowance for
 * losses, if no other prover does.
 *
 * Example: the first run pays a quarter of its cost. Fourteen minutes after its checkpoint, three provers prove it. L1
 * pays them, they vote while the second run waits, and the price rises.
 */
import { mustEarnVote, type SignalState } from "../../fees/FlagPolicy.ts"
import { highestPrice } from "../../fees/ProverPrice.ts"
import type { UpdateRule } from "../SlackEstimator.ts"

/** What a node that would vote, but cannot yet, may expect. */
export interface MissingVote {
  /** The highest price that votes can bring about. The node accepts no loss if even that price would be too low. */
  readonly price: bigint
  /** The seconds in which other provers can raise the price. An earlier update would restart their wait (FM-7). */
  readonly othersNeed: number
}

export interface VoteTerms {
  readonly ceiling: bigint | undefined
  /** The seconds in which a hold brings a raise. */
  readonly raiseTime: number
}

/** Returns what a prover can expect from earning its vote. Undefined if it may vote already, or is not registered. */
export const missingVoteIn = (
  state: SignalState,
  totalReputation: bigint,
  terms: VoteTerms
): MissingVote | undefined => {
  const othersNeed = totalReputation > state.reputation ? terms.raiseTime : 0
  return mustEarnVote(state) ? { price: terms.ceiling ?? highestPrice, othersNeed } : undefined
}

export interface FirstVote extends Pick<MissingVote, "price"> {
  /** The last block of the next update. */
  readonly lastBlock: number
  /** Seconds from a block's checkpoint until the node accepts its loss. */
  readonly minAge: number
}

/** Returns up to which block, and from which age, the node proves at a loss to earn its first price vote. */
export const firstVoteFor = ({ othersNeed, price }: MissingVote, tip: number, updates: UpdateRule): FirstVote => {
  return { price, lastBlock: tip + updates.blocksPerUpdate, minAge: Math.max(updates.patience / 1_000, othersNeed) }
}
