/**
 * Describes the state of this node's transactions, and why one is not signed: data with its wording in one place
 * (ND-5).
 */
import { Schema } from "effect"
import { ether } from "../Ether.ts"
import { explainPrice, isLossLimit, PriceBound } from "./GasPolicy.ts"
import { OutgoingKind } from "./Outgoing.ts"
import { explainRevert } from "./Reverts.ts"

const amount = Schema.BigIntFromString
/** A time in milliseconds since 1970. */
const moment = Schema.Finite

/** Why earnings offset no gas, or too little of it. */
export const Unconfirmed = Schema.Literals(["OneProvider", "NoAnswer", "Disagreement"])
export type Unconfirmed = typeof Unconfirmed.Type

const whyUnconfirmed: Readonly<Record<Unconfirmed, string>> = {
  OneProvider: "earnings offset nothing, because two L1 providers must confirm them and l1.url has one",
  NoAnswer: "some earnings offset nothing, because fewer than two L1 providers show the finalized blocks' credits",
  Disagreement: "some earnings offset nothing, because the L1 providers state different credits"
}

const lastRevert = { transaction: Schema.optionalKey(Schema.String), outOfGas: Schema.optionalKey(Schema.Boolean) }

/** Those holds that the operator must know of, if they last. Amounts are in wei. */
export const alarmingHolds = {
  /**
   * The next transaction could cost more than is left of the operator's budget for 24 hours. `resumesAt` is `null`
   * where it costs more than the whole budget.
   */
  BudgetSpent: {
    budget: amount,
    spent: amount,
    needed: amount,
    resumesAt: Schema.NullOr(moment),
    /** The part of `spent` that confirmed earnings offset. */
    offset: Schema.optionalKey(amount),
    /** Whether `budget` is the limit for all gas, which nothing offsets. */
    isGross: Schema.optionalKey(Schema.Boolean),
    unconfirmed: Schema.optionalKey(Unconfirmed)
  },
  /** The account cannot pay for the gas. */
  AccountEmpty: { balance: amount, needed: amount },
  /** L1 reverted several transactions of a kind in a row. */
  RepeatedReverts: { kind: OutgoingKind, reverts: Schema.Int, resumesAt: moment, ...lastRevert },
  /** The operator, or another program, has sent a transaction from the same account, and L1 has not included it. */
  ForeignTransaction: { nonce: Schema.Int },
  /**
   * L1 says that a nonce is used, and does not show by which transaction. Until it does, the node's own one may still
   * be valid.
   */
  NonceUnexplained: { nonce: Schema.Int, resumesAt: moment },
  /** L1 does not take a transaction, in its own words. */
  TransactionRefused: { reason: Schema.String },
  /** The call data is larger than L1's mempools take, and cannot be made smaller. */
  TransactionTooLarge: { kind: OutgoingKind, bytes: Schema.Int, most: Schema.Int },
  /** The remote signer gives no signature, in its own words. */
  SignatureMissing: { reason: Schema.String },
  /** Gas costs more than the transaction may offer. It concerns the operator only where its own limit is the reason. */
  GasTooDear: { price: amount, bound: PriceBound },
  /** The database has a transaction that cannot be read. L1 may still include it. */
  StoredTransactionUnreadable: { id: Schema.String, nonce: Schema.Number, reason: Schema.String, resumesAt: moment }
}

/** Why a transaction is not signed, or not included. */
export const Hold = Schema.TaggedUnion({
  ...alarmingHolds,
  /** Another transaction of this node is on its way: it sends one at a time. */
  AnotherFirst: { subject: Schema.String },
  /** This was done already. */
  Done: {},
  /** A reorganisation removed the transaction with this nonce, which precedes the node's, and it was not sent again. */
  NonceMissing: { nonce: Schema.Int }
})
export type Hold = typeof Hold.Type

/**
 * Whether the operator must know of a hold that lasts. A transaction that is not worth its gas may wait for ever,
 * but one that the operator's own limit holds back may not. Of those that are too large, only an update matters.
 */
export const isAlarming = (hold: Hold): hold is Extract<Hold, { readonly _tag: keyof typeof alarmingHolds }> => {
  if (hold._tag === "GasTooDear") return ["StopLoss", "Tip"].includes(hold.bound._tag) || isLossLimit(hold.bound)
  return hold._tag === "TransactionTooLarge" ? hold.kind === "update" : hold._tag in alarmingHolds
}

/** Formats milliseconds since 1970 like "2027-01-31 12:00 UTC". */
const at = (milliseconds: number): string =>
  `${new Date(milliseconds).toISOString().slice(0, 16).replace("T", " ")} UTC`

/** Describes a spent gas budget: what is spent, what the next transaction may cost, and when the node continues. */
const explainBudget = (hold: Extract<Hold, { readonly _tag: "BudgetSpent" }>): string => {
  const { budget, isGross, needed, offset = 0n, resumesAt, spent, unconfirmed } = hold
  const kind = isGross ? " (grossDailyBudget)" : offset > 0n ? ` beyond earnings of ${ether(offset)}` : ""
  return [
    `${ether(spent - offset, budget)} of the ${ether(budget, spent - offset)} for 24 hours are spent${kind}, ` +
    `and the next transaction may cost ${ether(needed)}`,
    resumesAt === null ? "that never fits into the budget" : `the node continues at ${at(resumesAt)}`,
    ...(unconfirmed === undefined ? [] : [whyUnconfirmed[unconfirmed]])
  ].join("; ")
}

/** Returns the clause that tells the operator why a transaction is not signed or not included. */
export const explainHold = (hold: Hold): string => {
  switch (hold._tag) {
    case "BudgetSpent":
      return explainBudget(hold)
    case "RepeatedReverts":
      return `L1 reverted ${hold.reverts} transactions in a row that were to ${deeds[hold.kind]}; ` +
        (hold.transaction === undefined ? "" : `${explainRevert(hold.transaction, hold.outOfGas)}; `) +
        `the node tries again at ${at(hold.resumesAt)}`
    case "ForeignTransaction":
      return `a transaction with nonce ${hold.nonce} that this node did not send is on its way from its account`
    case "NonceUnexplained":
      return `L1 says that nonce ${hold.nonce} is used, and shows no transaction that used it; the node continues at ${
        at(hold.resumesAt)
      } at the latest`
    case "TransactionRefused":
      return `L1 does not take the transaction: ${hold.reason}`
    case "TransactionTooLarge":
      return `the smallest transaction to ${deeds[hold.kind]} has ${hold.bytes} bytes, and L1 takes ${hold.most}`
    case "SignatureMissing":
      return `the remote signer gives no signature: ${hold.reason}`
    case "StoredTransactionUnreadable":
      return `the row ${hold.id} of the database's table outgoing, a transaction with nonce ${hold.nonce}, cannot be read: ${hold.reason}; ` +
        `nothing else is signed until L1 has used the nonce, or until ${
          at(hold.resumesAt)
        } if L1 shows nothing of the transaction`
    case "AnotherFirst":
      return `${hold.subject} is on its way`
    case "Done":
      return "it is done already"
    case "GasTooDear":
      return `gas at ${explainPrice(hold)}`
    case "AccountEmpty":
      return `its gas may cost ${ether(hold.needed, hold.balance)}, and the account has ${
        ether(hold.balance, hold.needed)
      }`
    case "NonceMissing":
      return `a reorganisation of L1 removed the transaction with nonce ${hold.nonce}, which must come first`
  }
}

const deeds: Readonly<Record<OutgoingKind, string>> = {
  update: "settle blocks",
  redundant: "send a redundant proof",
  announce: "announce a revert",
  revert: "revert unsettled checkpoints",
  claim: "claim rewards",
  flag: "vote for a higher price",
  book: "book a run"
}

/** Whether a hold delays the replacement, and not the transaction that was sent. */
const isPrice = ({ _tag }: Hold): boolean => _tag === "GasTooDear" || _tag === "BudgetSpent"

/** The state of the pending transaction. */
export const OutboxActivity = Schema.TaggedUnion({
  /**
   * L1 has not included it. `undone` tells that an empty transaction with its nonce takes its place; `held` what keeps
   * it back.
   */
  Waiting: { subject: Schema.String, undone: Schema.Boolean, held: Schema.NullOr(Hold) },
  /** L1 has included it, so many blocks deep. */
  Confirming: { subject: Schema.String, depth: Schema.Int, confirmations: Schema.Int }
})
export type OutboxActivity = typeof OutboxActivity.Type

/**
 * Returns the status text of the pending transaction: waiting for its receipt, being cancelled, or its number of
 * confirmations.
 */
export const explainOutbox = (activity: OutboxActivity): string => {
  switch (activity._tag) {
    case "Waiting":
      return (activity.undone
        ? `cancelling ${activity.subject}: it is no longer needed`
        : `waiting for the receipt of ${activity.subject}`) +
        (activity.held === null
          ? ""
          : `; ${isPrice(activity.held) ? "a replacement at a higher fee waits: " : ""}${explainHold(activity.held)}`)
    case "Confirming":
      return `${activity.subject} is ${activity.depth} of ${activity.confirmations} L1 blocks deep`
  }
}

/** The outbox does not sign a transaction now. Offer it again later, if it is still wanted. */
export class OutboxBusy extends Schema.TaggedError<OutboxBusy>()("OutboxBusy", { subject: Schema.String, hold: Hold }) {
  override get message() {
    return this.hold._tag === "Done"
      ? `${this.subject} is done already`
      : `${this.subject} waits: ${explainHold(this.hold)}`
  }
}
