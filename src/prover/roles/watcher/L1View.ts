/**
 * The rollup's state on L1, in the form that the checkpoint watcher gives to other roles.
 */
import { Schema } from "effect"
import { BlockNumber } from "../../../domain/Amount.ts"
import { BlockRef } from "../../../domain/Block.ts"
import { Checkpoint } from "../../../domain/Checkpoint.ts"
import { Assignment } from "../../../domain/contracts/Assignment.ts"
import { Booking } from "../../../domain/contracts/Bookings.ts"
import { Address, TransactionHash } from "../../../domain/Hash.ts"
import type { CertifiedBlock } from "../../../domain/planning/CheckedChain.ts"
import { assignmentCandidates, leaderCandidates, type SeenUpdate } from "../../../chains/l1/RollupState.ts"
import { type Rollup } from "../../../chains/l1/RollupView.ts"

/** A state update that proved the blocks after `from` up to `to`. */
export const SettledRange = Schema.Struct({
  from: BlockNumber,
  to: BlockNumber,
  transaction: TransactionHash,
  submitter: Address,
  /** The provers that were paid for proofs of its blocks, each once. */
  provers: Schema.Array(Address),
  l1Block: Schema.Int,
  /** The time of that L1 block, in milliseconds since 1970. */
  at: Schema.Finite
}).annotate({ identifier: "SettledRange" })
export type SettledRange = typeof SettledRange.Type

/** Summarises an update on L1 as its block range, transaction, submitter, paid provers and time. */
const settledRange = ({ event: { at, from, submitter, to }, provers }: SeenUpdate): SettledRange => ({
  from: from.number,
  to: to.number,
  transaction: at.transaction,
  submitter,
  provers,
  l1Block: at.block,
  at: 1_000 * Number(at.timestamp)
})

const LeafPayments = Schema.Struct({
  from: BlockNumber,
  to: BlockNumber,
  provers: Schema.Array(Address),
  ownLeaves: Schema.optional(Schema.Int)
})

/** Returns an update's block range, the provers that it paid, and for how many blocks it paid this node. */
const leafPayments = ({ event: { from, to }, ownLeaves, provers }: SeenUpdate): typeof LeafPayments.Type => {
  return { from: from.number, to: to.number, provers, ownLeaves }
}

/** The number of updates in the view. */
const shownUpdates = 16

/** The rollup's state as of one L1 block. */
export class L1View extends Schema.Class<L1View>("lignum/L1View")({
  l1Block: Schema.Int,
  /** That block's timestamp, in milliseconds since 1970. */
  l1Time: Schema.optionalKey(Schema.Finite),
  /** The last settled block. */
  tip: BlockRef,
  /** Whether the tip is the block of a checkpoint. Otherwise the tip may be false (ST-11). */
  isTipCertified: Schema.optionalKey(Schema.Boolean),
  /**
   * The oldest live checkpoints beyond the tip with valid certificates, oldest first, and when L1 registered each, in
   * seconds since 1970 (RW-6).
   */
  checkpoints: Schema.Array(Schema.Struct({ checkpoint: Checkpoint, registeredAt: Schema.BigIntFromString })),
  /** The number of all live checkpoints beyond the tip. */
  waiting: Schema.Int,
  /**
   * Number of checkpoints, state updates and reverts since deployment. Reverted checkpoints count; genesis does not.
   * The first two are lower bounds if the node started from the contracts' state.
   */
  registered: Schema.Int,
  updates: Schema.Int,
  /** The newest state updates, oldest first. */
  newestUpdates: Schema.Array(SettledRange),
  reverts: Schema.Int,
  /** The registry's generation: its own count of reverts (CP-4). */
  generation: Schema.Int,
  /**
   * Registered checkpoints whose certificates this node has found invalid since it started. Above 0, the registry or
   * this node has a defect.
   */
  disbelieved: Schema.Int,
  /** What the protocol reserve has for bonuses and bounties, in wei (RW-6). */
  protocolReserve: Schema.optionalKey(Schema.BigIntFromString),
  /** What the settlement fund has for refunds and small pots, in wei (RW-11). */
  settlementFund: Schema.optionalKey(Schema.BigIntFromString),
  /** The newest vote that has raised the price (FM-3). */
  raise: Schema.optionalKey(Schema.Struct({ epoch: Schema.BigIntFromString, multiplier: Schema.BigIntFromString })),
  /** Whom the newest updates paid for their blocks, and for how many they paid this node. */
  payments: Schema.optionalKey(Schema.Array(LeafPayments)),
  /** The assignees of the blocks beyond the tip, if the rollup assigns blocks (RW-13). */
  assignment: Schema.optionalKey(Assignment),
  /** The provers that can lead their runs (ST-12). */
  leaders: Schema.optionalKey(Assignment),
  /** The booked runs beyond the tip. */
  bookings: Schema.optionalKey(Schema.Array(Booking)),
  /** The number of `StateUpdate` contracts before the active one (ST-10). */
  predecessors: Schema.optionalKey(Schema.Int)
}) {}

/** Converts the rollup's state to the `L1View` that other roles get, with the newest 16 updates. */
export const viewOf = (
  { behind, beyond, block, books, checkpoints, counts, disbelieved, generation, tip, updates, ...rest }: Rollup
): L1View =>
  new L1View({
    l1Block: block.number,
    l1Time: 1_000 * Number(block.timestamp),
    tip,
    isTipCertified: behind.blockHash === tip.hash,
    checkpoints: checkpoints.map(({ checkpoint, registeredAt }) => ({ checkpoint, registeredAt })),
    waiting: beyond.length,
    registered: counts.checkpoints,
    updates: counts.updates,
    newestUpdates: updates.slice(-shownUpdates).map(settledRange),
    payments: updates.slice(-shownUpdates).map(leafPayments),
    reverts: counts.reverts,
    generation,
    disbelieved,
    protocolReserve: books.protocolReserve,
    settlementFund: books.settlementFund ?? 0n,
    ...rest.raise && { raise: rest.raise },
    assignment: assignmentCandidates(rest),
    leaders: leaderCandidates(rest),
    bookings: rest.bookings ?? [],
    predecessors: rest.predecessors
  })

/** Returns the blocks that validators have certified, from the tip on, oldest first. */
export const certifiedBlocks = ({ checkpoints, isTipCertified, tip }: L1View): ReadonlyArray<CertifiedBlock> => [
  ...(isTipCertified ? [tip] : []),
  ...checkpoints.map(({ checkpoint }) => ({ number: checkpoint.number, hash: checkpoint.blockHash }))
]
