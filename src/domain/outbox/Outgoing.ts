/**
 * Describes this node's signed L1 transactions (ND-3).
 */
import { Schema } from "effect"
import { BlockNumber } from "../Amount.ts"
import { HexBytes, TransactionHash } from "../Hash.ts"

/** One signed transaction. */
export class Variant extends Schema.Class<Variant>("lignum/Variant")({
  raw: HexBytes,
  /** The name that L1 gives it. */
  hash: TransactionHash,
  /** Whether it does nothing but use the nonce, so that the others can never be included. */
  cancels: Schema.Boolean
}) {}

/**
 * What a transaction does: moves the tip, proves a transition once more, announces a revert, reverts, draws credits,
 * flags the price as too low, or books a run.
 */
export const OutgoingKind = Schema.Literals(["update", "redundant", "announce", "revert", "claim", "flag", "book"])
export type OutgoingKind = typeof OutgoingKind.Type

/**
 * Something that this node does on L1, as one signed transaction or several. Each is stored before it is sent, and all
 * have the same nonce: L1 executes at most one of them, however often any is sent (ND-3).
 */
export class Outgoing extends Schema.Class<Outgoing>("lignum/Outgoing")({
  kind: OutgoingKind,
  /**
   * Identifies the action among those of its kind. Only an abandoned transaction can be followed by another one with
   * the same key.
   */
  key: Schema.String,
  /** The same for people, as in "the update to block 6". */
  subject: Schema.String,
  /** The last block that it is about, if it is about blocks. */
  block: Schema.NullOr(BlockNumber),
  nonce: Schema.Int,
  state: Schema.Literals(["pending", "confirmed", "abandoned"]),
  /** Wei that its gas may cost. `null` where nothing but the operator's stop-loss bounds that. */
  worth: Schema.NullOr(Schema.BigIntFromString),
  /** Whether an update may make no loss, however long it has waited. */
  mustPay: Schema.optionalKey(Schema.Boolean),
  /** What the storage of an update's new payees costs, in wei. */
  firstPay: Schema.optionalKey(Schema.BigIntFromString),
  /** The last L1 second in which it is of use; `null` where it has none. */
  expiresAt: Schema.NullOr(Schema.BigIntFromString),
  /** Every transaction that L1 may have, in the order in which they were signed. The dearest is the last. */
  variants: Schema.NonEmptyArray(Variant)
}) {
  /** The hash of the transaction that was signed first: what all of them go by here. */
  get id(): TransactionHash {
    return this.variants[0].hash
  }

  /** The most recently signed variant, with the nonce that all variants share. */
  get newest(): Variant & { readonly nonce: number } {
    return { ...this.variants[this.variants.length - 1]!, nonce: this.nonce }
  }

  /** Whether this node wants it undone: it has become useless. */
  get cancelled(): boolean {
    return this.newest.cancels
  }
}
