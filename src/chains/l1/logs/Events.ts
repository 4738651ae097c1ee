/**
 * The contracts' events as domain values. `EventDecoder.ts` makes them from logs.
 */
import { Data, Schema } from "effect"
import { BlockNumber, Wei } from "../../../domain/Amount.ts"
import { BlockRef } from "../../../domain/Block.ts"
import { Checkpoint, QuorumCertificate } from "../../../domain/Checkpoint.ts"
import { Booking } from "../../../domain/contracts/Bookings.ts"
import { Address, BlockHash, Bytes32, CheckpointId, toHex32, TransactionHash } from "../../../domain/Hash.ts"
import { ValidatorSet } from "../../../domain/QuorumCertificate.ts"
import { creditKinds, reserves } from "../contracts/abi.ts"
import type { ContractState } from "../view/ContractState.ts"

/** An L1 time in seconds since 1970, at most the latest that a `Date` can hold. */
const L1Time = Schema.BigIntFromString.check(Schema.isLessThanOrEqualToBigInt(8_640_000_000_000n))

/** The position of an event on L1. */
export class L1Position extends Schema.Class<L1Position>("lignum/L1Position")({
  block: Schema.Int,
  blockHash: Bytes32,
  /** Time of that L1 block. */
  timestamp: L1Time,
  transaction: TransactionHash
}) {}

/** The zero hash, for the position of an event that comes from no log. */
export const unknownTransaction: TransactionHash = TransactionHash.make(toHex32(0n))

/** The registry accepted a checkpoint (CP-1) and its certificate (CP-2). */
export class CheckpointRegistered extends Schema.TaggedClass<CheckpointRegistered>()("CheckpointRegistered", {
  at: L1Position,
  checkpoint: Checkpoint,
  certificate: QuorumCertificate
}) {}

/** A new validator set certifies checkpoints from here on (CP-3). */
export class ValidatorSetChanged extends Schema.TaggedClass<ValidatorSetChanged>()("ValidatorSetChanged", {
  at: L1Position,
  validators: ValidatorSet
}) {}

/** A contract checks the signatures of the newest validator set, so this version cannot verify them (CP-8). */
export class SchemeNamed
  extends Schema.TaggedClass<SchemeNamed>()("SchemeNamed", { at: L1Position, scheme: Address })
{}

/** The unsettled checkpoints will be reverted unless an update comes in time (CP-4). */
export class RevertAnnounced extends Schema.TaggedClass<RevertAnnounced>()("RevertAnnounced", {
  at: L1Position,
  /** The number of the last settled block. */
  tip: BlockNumber,
  /** Time after which any account can revert. */
  dueAt: L1Time
}) {}

/**
 * The oldest unsettled checkpoint exceeded its deadline. All checkpoints after `head` are reverted, and consensus
 * continues from the last settled block (CP-4).
 */
export class CheckpointsReverted extends Schema.TaggedClass<CheckpointsReverted>()("CheckpointsReverted", {
  at: L1Position,
  /** Number of reverts so far, including this one. */
  generation: Schema.Int,
  /** The new head of the registry: the newest checkpoint that is not beyond the tip. */
  head: CheckpointId,
  headNumber: BlockNumber,
  /** The number of the last settled block. The next checkpoint must be beyond it. */
  tip: BlockNumber
}) {}

/** An update settled the L2 blocks after `from`, up to `to` (ST-1 to ST-3). */
export class StateUpdated extends Schema.TaggedClass<StateUpdated>()("StateUpdated", {
  at: L1Position,
  from: BlockRef,
  to: BlockRef,
  /** The proof system's id on L1 (ST-3). */
  system: Schema.Int,
  submitter: Address,
  /** The checkpoint that continues `to`. */
  continuedBy: CheckpointId,
  /** L1's base fee, in wei per gas (RW-10). */
  baseFee: Schema.BigIntFromString
}) {}

/** The validators scheduled a successor of the `StateUpdate` contract, or withdrew it (ST-10). */
export class SuccessorNamed extends Schema.TaggedClass<SuccessorNamed>()("SuccessorNamed", {
  at: L1Position,
  /** The zero address if it was withdrawn. */
  successor: Address,
  /** The time from which it may be installed. */
  dueAt: L1Time
}) {}

/** A successor became the active `StateUpdate` contract (ST-10). */
export class SuccessorInstalled extends Schema.TaggedClass<SuccessorInstalled>()("SuccessorInstalled", {
  at: L1Position,
  predecessor: Address,
  successor: Address
}) {}

/** The validators permanently switched off a verifier of the active `StateUpdate` contract (ST-11). */
export class VerifierSwitchedOff
  extends Schema.TaggedClass<VerifierSwitchedOff>()("VerifierSwitchedOff", { at: L1Position, system: Schema.Int })
{}

/** A successor contract abandoned a falsely settled block, and resumed settlement from a checkpoint's block (ST-11). */
export class Resumed extends Schema.TaggedClass<Resumed>()("Resumed", { at: L1Position, to: BlockRef }) {}

/** The vault received money. */
export class Funded extends Schema.TaggedClass<Funded>()("Funded", { at: L1Position, by: Address, amount: Wei }) {}

/** An account was credited for its work (RW-7). */
export class Credited extends Schema.TaggedClass<Credited>()("Credited", {
  at: L1Position,
  block: BlockNumber,
  /** Set if the credit is for the proofs of several blocks, which end with `block` (RW-14). */
  blocks: Schema.optionalKey(Schema.Int.check(Schema.isGreaterThan(1))),
  account: Address,
  kind: Schema.Literals(creditKinds),
  amount: Wei
}) {}

/** Returns the first of the blocks that a credit is for. */
export const firstBlockOf = ({ block, blocks = 1 }: Credited): number => block - blocks + 1

/** A part of the pots of a range of blocks was added to a reserve (RW-2). */
export class Reserved extends Schema.TaggedClass<Reserved>()("Reserved", {
  at: L1Position,
  reserve: Schema.Literals(reserves),
  firstBlock: BlockNumber,
  lastBlock: BlockNumber,
  amount: Wei
}) {}

/** A part of a reserve was paid out, to a credit of the same transaction or to the other reserve (RW-7). */
export class Released extends Schema.TaggedClass<Released>()("Released", {
  at: L1Position,
  reserve: Schema.Literals(reserves),
  firstBlock: BlockNumber,
  lastBlock: BlockNumber,
  amount: Wei
}) {}

/** An update was submitted after the race had ended (ST-6). */
export class UpdatedInTurn extends Schema.TaggedClass<UpdatedInTurn>()("UpdatedInTurn", {
  at: L1Position,
  to: BlockNumber,
  /** Index of the turn since the race ended, from zero. */
  turn: Schema.Int,
  /** The holder of the turn, or the zero address if no prover is designated. */
  holder: Address,
  submitter: Address,
  /** What the submitter gets from the protocol reserve, as far as that suffices. */
  bounty: Wei
}) {}

/** A prover posted its bond, and joined the rotation of turns (ST-6). */
export class ProverRegistered extends Schema.TaggedClass<ProverRegistered>()("ProverRegistered", {
  at: L1Position,
  prover: Address,
  position: Schema.Int
}) {}

/** A prover left the rotation of turns (ST-6). */
export class ProverLeft extends Schema.TaggedClass<ProverLeft>()("ProverLeft", {
  at: L1Position,
  prover: Address,
  /** The prover that takes its position in the order, or the zero address if it was the last. */
  moved: Address,
  /** Time from which its bond can be withdrawn. */
  unlocksAt: L1Time
}) {}

/** A prover that had left got its bond back (ST-6). */
export class BondReturned
  extends Schema.TaggedClass<BondReturned>()("BondReturned", { at: L1Position, prover: Address, amount: Wei })
{}

/** A block's pot was smaller than its fees because the vault held too little. */
export class PotShort extends Schema.TaggedClass<PotShort>()("PotShort", {
  at: L1Position,
  block: BlockNumber,
  /** Set if the pot covers several blocks, which end with `block` (RW-14). */
  blocks: Schema.optionalKey(Schema.Int.check(Schema.isGreaterThan(1))),
  proverFees: Wei,
  pot: Wei
}) {}

/** A deposit paid a part of the prover fees that the vault owed for a block (RW-9). */
export class DebtPaid extends Schema.TaggedClass<DebtPaid>()("DebtPaid", {
  at: L1Position,
  block: BlockNumber,
  prover: Address,
  amount: Wei
}) {}

/** Redundancy shares expired and moved to the protocol reserve (RW-4). */
export class Lapsed extends Schema.TaggedClass<Lapsed>()("Lapsed", { at: L1Position, amount: Wei }) {}

/** A turn passed without an update, and its holder lost half of its reputation (ST-6). */
export class TurnMissed extends Schema.TaggedClass<TurnMissed>()("TurnMissed", {
  at: L1Position,
  /** Index of the turn since the race ended, from zero. */
  turn: Schema.Int,
  holder: Address,
  /** The lost reputation, in prover gas. As a sum over many updates, it can exceed the range of a block's gas. */
  lost: Schema.BigIntFromString
}) {}

/** An update opened a redundancy turn (RW-4). */
export class RedundancyOpened extends Schema.TaggedClass<RedundancyOpened>()("RedundancyOpened", {
  at: L1Position,
  /** The update's last block. */
  to: BlockHash,
  holder: Address,
  /** The last time at which the holder's proof is accepted. */
  closesAt: L1Time,
  /** The account that was paid for each block's leaf. */
  provers: Schema.Array(Address),
  /** The reward for a redundant proof of each block. */
  shares: Schema.Array(Wei)
}) {}

/** A turn-holder submitted a redundant proof of a transition (RW-4). */
export class RedundancyProven extends Schema.TaggedClass<RedundancyProven>()("RedundancyProven", {
  at: L1Position,
  /** The transition's last block. */
  to: BlockHash,
  holder: Address,
  /** The proof system's id on L1 (ST-3). */
  system: Schema.Int,
  earned: Wei
}) {}

/** An account claimed its credit (RW-5). */
export class Claimed
  extends Schema.TaggedClass<Claimed>()("Claimed", { at: L1Position, account: Address, amount: Wei })
{}

/** A prover flagged that the price of proving is too low (FM-3). */
export class Flagged extends Schema.TaggedClass<Flagged>()("Flagged", {
  at: L1Position,
  epoch: Schema.BigIntFromString,
  prover: Address,
  /** Weight of the flag, in prover gas: the prover's reputation, up to a cap. */
  weight: Schema.BigIntFromString,
  /** Total weight of the epoch's flags so far. */
  gathered: Schema.BigIntFromString,
  /** Total reputation of all provers. */
  total: Schema.BigIntFromString
}) {}

/** The flags of an epoch reached the quorum (FM-3). */
export class MultiplierRaised extends Schema.TaggedClass<MultiplierRaised>()("MultiplierRaised", {
  at: L1Position,
  epoch: Schema.BigIntFromString,
  /** The new multiplier, in millionths. */
  multiplier: Schema.BigIntFromString
}) {}

/** A majority of provers voted to ask the provers without a configured cost to delay their updates (FM-8). */
export class PetitionCarried extends Schema.TaggedClass<PetitionCarried>()("PetitionCarried", { at: L1Position }) {}

/** The certified fees limited what the settlement fund added to an update's pots (RW-11). */
export class TopUpsLimited extends Schema.TaggedClass<TopUpsLimited>()("TopUpsLimited", {
  at: L1Position,
  limit: Wei
}) {}

/** A prover has booked a run, by itself or by settling its last one (ST-12). */
export class RunBooked extends Schema.TaggedClass<RunBooked>()("RunBooked", { at: L1Position, booking: Booking }) {}

export const L1Event = Schema.Union([
  CheckpointRegistered,
  ValidatorSetChanged,
  SchemeNamed,
  RevertAnnounced,
  CheckpointsReverted,
  StateUpdated,
  SuccessorNamed,
  SuccessorInstalled,
  VerifierSwitchedOff,
  Resumed,
  Funded,
  Credited,
  Reserved,
  Released,
  PotShort,
  DebtPaid,
  Claimed,
  UpdatedInTurn,
  ProverRegistered,
  ProverLeft,
  BondReturned,
  Lapsed,
  TurnMissed,
  RedundancyOpened,
  RedundancyProven,
  Flagged,
  MultiplierRaised,
  PetitionCarried,
  TopUpsLimited,
  RunBooked
])

/**
 * A marker that a reader inserts at the start of an oversized block. Only the block's unspammable events follow
 * (`logs/OversizedBlocks.ts`).
 */
export class LogsSkipped extends Data.TaggedClass("LogsSkipped")<{
  readonly at: L1Position
  /** Set if the block lacks nothing but deposits and `Reserved`. */
  readonly onlyDeposits?: boolean
}> {}

/** A marker that a view inserts at the end of a block. It carries the contracts' state, in place of skipped logs. */
export class StateRead extends Data.TaggedClass("StateRead")<{
  readonly at: L1Position
  readonly contracts: ContractState
}> {}

export type L1Event = typeof L1Event.Type | LogsSkipped | StateRead
export type EventKind = L1Event["_tag"]
