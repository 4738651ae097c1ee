/**
 * The inputs and the result of `LedgerPlanner.ts`.
 */
import type { ProverPrice } from "../Amount.ts"
import type { BlockRef, Header } from "../Block.ts"
import type { Address } from "../Hash.ts"
import type { Proof } from "../Proof.ts"
import type { Atom, MergeParts, Range } from "./Atom.ts"
import type { Prices } from "./pay/Buying.ts"
import type { CustomStrategy } from "./CustomStrategy.ts"
import type { UpdateRule } from "./SlackEstimator.ts"
import type { HintRules } from "./peers/Hint.ts"
import type { MissingVote } from "./pay/FirstVote.ts"
import type { LossAllowance } from "./pay/LossAllowance.ts"
import type { Stopped } from "./Planner.ts"
import type { PaceRecord } from "./sharing/LeaderPace.ts"
import type { Member } from "./peers/Rendezvous.ts"
import type { WorkPolicy } from "./pay/ReservationPrice.ts"
import type { SharingSettings } from "./sharing/Sharing.ts"
import type { Allowance } from "./pay/Spending.ts"
import type { Reason, StrategyName } from "./Strategy.ts"

export interface LedgerPlannerSettings {
  /** This node's account. */
  readonly me: Address
  readonly strategy: StrategyName
  /** Must return only jobs that it was given, each at most once. */
  readonly customStrategy?: CustomStrategy | undefined
  /** Provers to expect before their first hint, for the lifetime of one hint. */
  readonly peers: ReadonlyArray<Member>
  readonly rules: HintRules
  /** The rules for a proof's pay. The reservation price is given with each decision. */
  readonly pay: Omit<WorkPolicy, "reservationPrice">
  /** The most blocks in one update. */
  readonly maxLeaves: number
  /** The most blocks in a merged proof, or 0 if the proof system does not merge. */
  readonly mergeUpTo: number
  /** The most blocks that one proof adds to another, or 0 if the proof system only merges two proofs. */
  readonly maxAppended: number
  readonly mergersOf: (proof: Proof) => ReadonlyArray<Address>
  readonly sharing?: SharingSettings | undefined
  /** A node proves only so many blocks beyond a quarantined one. Default: all. */
  readonly blocksPerUpdate?: number | undefined
  /** Default: an update waits for no further block. */
  readonly updates?: UpdateRule | undefined
  /** Whether the node pays for each proof that it begins (OC-8). */
  readonly buys?: boolean | undefined
  /** Whether the pay of later blocks may cover the loss on a block that holds them up (OC-8). */
  readonly unblockAtLoss?: boolean | undefined
  /** The most blocks from an update's last block to its checkpoint (ST-2). Default: any number. */
  readonly maxHeaders?: number | undefined
  /** The longest time for a usual block with which the node books runs, in milliseconds (OC-7). Default: any. */
  readonly leaderProofTime?: number | undefined
  /** What the node's previous planner has measured. */
  readonly paceRecord?: PaceRecord | undefined
}

/** The data of a block that planning needs. */
export type PlannedBlock = Pick<Header, "ref" | "proverFees" | "proverGasUsed"> & Partial<Pick<Header, "timestamp">>

/** What to prove: a block, or one proof of neighbours. */
export type PlannedWork =
  | { readonly kind: "block"; readonly block: BlockRef }
  | { readonly kind: "merge"; readonly parts: MergeParts<Proof> }

/** The inputs of a decision that change without any news of blocks or proofs. */
export interface PlanTerms {
  readonly reservationPrice: ProverPrice
  /** What the next blocks will pay for a unit of prover gas. */
  readonly priceAhead: bigint | undefined
  /** Set if this node would vote on the price, but has not earned its vote yet (FM-3). */
  readonly missingVote?: MissingVote | undefined
  /** Undefined if the node takes no loss. */
  readonly lossAllowance: LossAllowance | undefined
  /** Undefined unless the node buys its proofs. */
  readonly prices: Prices | undefined
  /** The milliseconds by which the time of day is ahead of the `now` that the planner is given. L1's times need it. */
  readonly skew: number
}

export interface PlannedStart {
  readonly atom: Atom
  readonly work: PlannedWork
  readonly reason: Reason
  readonly allowance: Allowance
}

export interface LedgerPlan {
  /** What to draw from the allowance for losses, before anything starts. */
  readonly loss: bigint
  /** The loss of a block that waits for that allowance. */
  readonly refusedLoss: bigint | undefined
  readonly start: ReadonlyArray<PlannedStart>
  readonly stop: ReadonlyArray<{ readonly atom: Range; readonly why: Stopped }>
}
