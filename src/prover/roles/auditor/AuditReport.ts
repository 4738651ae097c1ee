/**
 * The reward auditor's report on this node's money.
 */
import { Schema } from "effect"
import { BlockNumber } from "../../../domain/Amount.ts"
import { Books, Difference } from "../../../domain/contracts/Audit.ts"
import { Address } from "../../../domain/Hash.ts"
import { Profit } from "../../../domain/outbox/Profit.ts"
import { Claiming } from "../../../domain/settling/Claiming.ts"

const WeiSum = Schema.BigIntFromString

/** The audit as of one L1 block. */
export class AuditReport extends Schema.Class<AuditReport>("lignum/AuditReport")({
  l1Block: Schema.Int,
  /**
   * Whether L1's balances were compared with the events when that was last due, and the rules of rewards are known.
   * If not, `differences` is incomplete.
   */
  compared: Schema.Boolean,
  /** Why it is incomplete, or `null` if it is not. */
  notCompared: Schema.NullOr(Schema.String),
  differences: Schema.Array(Difference),
  /** The blocks of this node's newest transactions whose credits were compared with the rules. */
  checkedBlocks: Schema.Int,
  /** The vault's balances according to its events, in wei. */
  books: Books,
  unallocated: WeiSum,
  /** Absent if the rollup has no settlement fund (RW-11). */
  settlementFund: Schema.optionalKey(WeiSum),
  /** The pay for a block up to which that fund adds to its fees. */
  minPot: Schema.optionalKey(WeiSum),
  /** This node's account, in wei. */
  own: Schema.Struct({
    account: Address,
    /** Credit that the pending transaction should bring. */
    expected: WeiSum,
    /** Total credit since deployment. */
    credited: WeiSum,
    /** That credit as earnings and as refunds of gas. Absent if the rollup has no settlement fund (RW-11). */
    earned: Schema.optionalKey(WeiSum),
    refunded: Schema.optionalKey(WeiSum),
    /**
     * The L1 block from whose state this node started without the events before it. Then `credited` and `claimed` are
     * lower bounds.
     */
    snapshotAt: Schema.optionalKey(Schema.Int),
    /** Credit that has not been claimed yet. */
    claimable: WeiSum,
    /** Credit that the vault's debts will bring (RW-9). Absent until the vault has had any. */
    owed: Schema.optionalKey(WeiSum),
    claimed: WeiSum,
    /** The bond that the registration locks, or `null` if the prover is not registered. */
    bond: Schema.optionalKey(Schema.NullOr(WeiSum))
  }),
  /** The newest blocks that the vault could not pay in full. */
  short: Schema.Array(BlockNumber),
  claiming: Claiming,
  /** Absent until the store has answered. */
  profit: Schema.optionalKey(Profit)
}) {}
