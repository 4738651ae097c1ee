/**
 * Compares the cost of merging with that of block proofs, and finds the shares of the pots that pay equally for both
 * (RW-2, RW-3).
 */
import { RewardShares } from "./Rewards.ts"

/** CPU time of one proof of each kind, in the same unit. */
export interface ProofCosts {
  readonly block: number
  readonly merge: number
  /** Blocks that one merge adds to a proof at most: 1 if it only merges two proofs. */
  readonly blocksPerMerge: number
  /** The proof that L1 verifies, one for each update. */
  readonly settlement: number
}

/** Returns the CPU time per block of an update, by the kind of proof. */
export const workOf = ({ block, blocksPerMerge, merge, settlement }: ProofCosts, blocks: number) => ({
  block,
  merging: (merge * Math.ceil((blocks - 1) / blocksPerMerge)) / blocks,
  settlement: settlement / blocks
})

/**
 * The shares at which all proofs of an update of so many blocks earn the same for their work. Redundancy and reserve
 * keep theirs.
 */
export const evenShares = (shares: RewardShares, costs: ProofCosts, blocks: number): RewardShares => {
  const { block, merging, settlement } = workOf(costs, blocks)
  const paid = shares.leaf + shares.merge + shares.submission
  const part = (work: number) => Math.round((paid * work) / (block + merging + settlement))
  const merge = part(merging)
  const submission = part(settlement)
  return new RewardShares({ ...shares, leaf: paid - merge - submission, merge, submission })
}

/**
 * The smallest block circuit, in gates, for which merged proofs take no more CPU time than a Groth16 proof of each
 * block. That is 4 transfers, computed from measurements with 2 and 16 transfers. With fewer, merging costs provers
 * more than it saves, and no choice of shares changes that.
 */
const minGatesToMerge = 28_000

/** Advice for blocks that are too small for merging to pay. Returns undefined for larger ones. */
export const adviceOnMerging = (blockGates: number): string | undefined =>
  blockGates >= minGatesToMerge
    ? undefined
    : `blocks of ${blockGates} gates are too small for merging to pay: put more transactions into a block, until it has ${minGatesToMerge} gates, or prefer Groth16`
