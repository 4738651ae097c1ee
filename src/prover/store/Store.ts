/**
 * The node's persistent data: proofs, and transactions for L1. All of it survives `kill -9`.
 *
 * A storage failure is a defect. It crashes the role, which the supervisor restarts. Unreadable rows are skipped with
 * an alarm if the node can work without them. A transaction cannot be skipped, so reading an unreadable one fails.
 */
import { Context, type Effect, type Option, Schema, type Stream } from "effect"
import { BlockNumber, Wei } from "../../domain/Amount.ts"
import { Address, type BlockHash, type Bytes32, type ProofId, TransactionHash } from "../../domain/Hash.ts"
import type { Spending } from "../../domain/outbox/Budget.ts"
import { type Outgoing, OutgoingKind, type Variant } from "../../domain/outbox/Outgoing.ts"
import type { Commands, Profit, ProfitBook, Totals } from "../../domain/outbox/Profit.ts"
import type { AncestryProof, Proof, ProofSystemId } from "../../domain/Proof.ts"
import { creditKinds } from "../../domain/contracts/Rewards.ts"
import type { Fence } from "./Fence.ts"

/** A credit that the node expects from one of its own transactions for a block (RW-7). */
export class ExpectedCredit extends Schema.Class<ExpectedCredit>("lignum/ExpectedCredit")({
  transaction: TransactionHash,
  block: BlockNumber,
  account: Address,
  kind: Schema.Literals(creditKinds),
  /**
   * The amount as of the signing. The age bonus, the bounty and the turn depend on when L1 includes the transaction
   * (RW-6, ST-6).
   */
  amount: Wei,
  /**
   * Prover fees of the block (RW-1), only for the leaf credit. With L1's data about the update, they determine every
   * amount.
   */
  proverFees: Schema.optionalKey(Wei)
}) {}

/** Milliseconds since 1970, or `null` if unknown. */
const Time = Schema.NullOr(Schema.Int)

/** What a transaction earned, and when its steps happened. This is all that the node keeps of it permanently. */
export class Earning extends Schema.Class<Earning>("lignum/Earning")({
  /** The hash of the variant that L1 included. */
  transaction: TransactionHash,
  kind: OutgoingKind,
  nonce: Schema.Int,
  /** The first and the last block that it concerns. */
  firstBlock: Schema.NullOr(BlockNumber),
  lastBlock: Schema.NullOr(BlockNumber),
  /** Credit for this node's account, or `null` if the audit was never finished. */
  earned: Schema.NullOr(Wei),
  /** When the first of its blocks was proven, by any prover, as far as this node knows. */
  firstProofAt: Time,
  /** When all of its blocks were proven. */
  lastProofAt: Time,
  /** When it was signed. It is sent right afterwards. */
  signedAt: Time,
  /** The time of the L1 block that includes it. */
  includedAt: Time,
  /** When it had the confirmations that the operator requires. */
  confirmedAt: Time
}) {}

/**
 * A stored transaction that cannot be read. L1 may still include it. So no transaction with the same or a later nonce
 * may be signed until that nonce is used.
 */
export class TransactionUnreadable extends Schema.TaggedError<TransactionUnreadable>()("TransactionUnreadable", {
  id: Schema.String,
  nonce: Schema.Number,
  reason: Schema.String
}) {
  override get message() {
    return `the stored transaction ${this.id} cannot be read: ${this.reason}`
  }
}

/** What a finished transaction has cost. */
export interface Charge extends Pick<Spending, "outcome" | "cost"> {
  /** What the receipt says. It counts against the profit, and `cost` against the budget. */
  readonly paid?: bigint
}

export class Store extends Context.Service<Store, {
  /** Stores a verified proof. Storing it again changes nothing. */
  readonly putProof: (proof: Proof) => Effect.Effect<void>
  /** All proofs that end after a block, oldest first; of one proof system if it is given. */
  readonly proofsBeyond: (number: BlockNumber, system?: ProofSystemId) => Effect.Effect<ReadonlyArray<Proof>>
  /** Up to `most` proofs of a system, sorted by last block and then by id, that come after the given block and id. */
  readonly proofPage: (
    after: BlockNumber,
    afterId: ProofId | undefined,
    most: number,
    system: ProofSystemId
  ) => Effect.Effect<ReadonlyArray<Proof>>
  /** A prover's own proof of one block. */
  readonly blockProof: (block: BlockHash, prover: Address, system: ProofSystemId) => Effect.Effect<Option.Option<Proof>>
  /** Number of blocks that a prover has proven. */
  readonly blocksProven: (prover: Address) => Effect.Effect<number>
  readonly putAncestry: (proof: AncestryProof) => Effect.Effect<void>
  /** Deletes proofs with their files, and tells the planner, on any host. Returns how many were stored. */
  readonly dropProofs: (ids: ReadonlyArray<ProofId>) => Effect.Effect<number>
  /** Deletes the ancestry proofs from a block to one checkpoint, or to any. Returns how many were stored. */
  readonly dropAncestry: (end: BlockHash, checkpointBlock?: BlockHash) => Effect.Effect<number>
  /** Deletes all proofs of a system if the last ones were made with other keys. L1 and the peers would refuse them. */
  readonly keepProofsOf: (system: ProofSystemId, verifyingKeys: Bytes32) => Effect.Effect<void>
  readonly ancestry: (end: BlockHash, checkpointBlock: BlockHash) => Effect.Effect<Option.Option<AncestryProof>>

  /**
   * Stores a signed transaction and its expected credits, before it is sent. Returns false and stores nothing if
   * another transaction is pending, or if one with the same kind and key exists and is not abandoned. Then this one
   * must not be sent (ND-3).
   */
  readonly putOutgoing: (
    outgoing: Outgoing,
    expected: ReadonlyArray<Omit<ExpectedCredit, "transaction">>
  ) => Effect.Effect<boolean, never, Fence>
  /** Emits at once, and after each `putOutgoing` on any host. */
  readonly offers: Stream.Stream<unknown>
  /** Stores another transaction with the same nonce, before it is sent. */
  readonly putVariant: (id: TransactionHash, variant: Variant) => Effect.Effect<void, never, Fence>
  /**
   * Records how a transaction ended, and the cost that counts for its nonce. That cost never falls, because a provider
   * can report a nonce as free twice.
   */
  readonly settleOutgoing: (
    id: string,
    state: Outgoing["state"],
    spending?: Charge
  ) => Effect.Effect<void, never, Fence>
  /** Adds the credits since the last totals to the profit, and returns the profit. */
  readonly countCredits: (totals: Totals) => Effect.Effect<Profit>
  /** Adds the gas of transactions that the node has not sent. */
  readonly countCommands: (commands: Commands) => Effect.Effect<void>
  readonly profitBook: Effect.Effect<ProfitBook | undefined>
  /** The costs of transactions since a time in milliseconds since 1970, in no particular order. */
  readonly spendings: (since: number) => Effect.Effect<ReadonlyArray<Spending>>
  /** The newest reverts of a kind since its last success, at most 32. */
  readonly revertsInARow: (kind: OutgoingKind) => Effect.Effect<ReadonlyArray<Spending>>
  /** The pending transaction. There is at most one. */
  readonly inFlight: Effect.Effect<Option.Option<Outgoing>, TransactionUnreadable>
  /** The transaction of this kind and key that is not abandoned. */
  readonly outgoing: (kind: OutgoingKind, key: string) => Effect.Effect<Option.Option<Outgoing>, TransactionUnreadable>
  /**
   * Confirmed transactions with this nonce or a higher one, by nonce. If it is the account's next nonce, these are the
   * ones that L1 dropped in a reorganisation.
   */
  readonly confirmedFrom: (nonce: number) => Effect.Effect<ReadonlyArray<Outgoing>, TransactionUnreadable>
  /** All transactions that are not abandoned, by nonce. */
  readonly allOutgoing: Effect.Effect<ReadonlyArray<Outgoing>, TransactionUnreadable>
  /**
   * Expected credits that have not been audited yet. For a transaction with several variants, they are listed under the
   * hash of each variant that is no cancellation. L1 includes at most one of them. Abandoned transactions, and those
   * with an unreadable credit, are left out.
   */
  readonly unauditedCredits: Effect.Effect<ReadonlyArray<ExpectedCredit>>
  /**
   * Finishes the audit of a confirmed transaction. Only one row of it is kept afterwards. Call it once L1 can no longer
   * drop the transaction. It changes nothing, and returns false, if it is called again, or if the transaction is not
   * confirmed.
   *
   * @param transaction the hash on L1, which may be that of any variant
   */
  readonly putAudited: (
    transaction: TransactionHash,
    found: { readonly earned: Wei; readonly includedAt: number }
  ) => Effect.Effect<boolean>
  /**
   * Earnings of audited transactions, and of those whose audit was given up, newest first: at most `most`, and only
   * below a nonce if one is given.
   */
  readonly earnings: (most: number, belowNonce?: number) => Effect.Effect<ReadonlyArray<Earning>>
  /**
   * Deletes some data that is no longer needed. Returns whether there may be more. Each call takes milliseconds.
   *
   * @param settled the last block whose proofs can be deleted. L1 can neither drop its update nor accept another proof
   *   of it.
   */
  readonly prune: (settled: BlockNumber) => Effect.Effect<boolean>

  /** Reads a text that an earlier process stored under a name. */
  readonly note: (name: string) => Effect.Effect<Option.Option<string>>
  /** Stores a text for the next process, and replaces the one under that name. */
  readonly putNote: (name: string, body: string) => Effect.Effect<void>
}>()("lignum/Store") {}

/** The note that has the verifying keys of the stored proofs of a system. */
export const keysNote = (system: ProofSystemId): string => `verifying keys of ${system}`
