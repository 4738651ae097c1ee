/**
 * Conditions of a node's account and its transactions.
 */
import { Schema } from "effect"
import { ether } from "../Ether.ts"
import { Address, TransactionHash } from "../Hash.ts"
import { alarmingHolds, explainHold } from "../outbox/OutboxActivity.ts"
import { kind } from "./Kind.ts"
import { countOf } from "../CountText.ts"

/** Returns the remedy for an empty account: send ether to it, unless a thief may have emptied it. */
const fundAccount = (account: string): string =>
  `Send ether to ${account}. If it was not the node that emptied it, send nothing, and follow "After a theft" in docs/prover/keys.md.`

/** The account that sends. A hold does not know it, so the outbox adds it. */
const sender = { account: Schema.optionalKey(Address) }

/** The prover's unclaimed credit, if it has any. */
const unclaimed = { credit: Schema.optionalKey(Schema.BigIntFromString) }

/** Appends the prover's unclaimed credit in the vault to an alarm's message, if `credit` is defined. */
const withCredit = (message: string, credit: bigint | undefined): string =>
  credit === undefined ? message : `${message}; the vault holds ${ether(credit)} for this prover`

/** Returns the sentence that says when the node claims its credit by itself, or "" if `credit` is undefined. */
const claimHint = (credit: bigint | undefined): string =>
  credit === undefined ? "" : " The node claims its credit by itself if that pays this account, and is worth its gas."

export const sendingConditions = {
  BudgetSpent: kind({
    severity: "blocking",
    expires: "2 minutes",
    meaning: "The next transaction could cost more than is left of the operator's budget for 24 hours.",
    facts: alarmingHolds.BudgetSpent,
    message: (facts) => explainHold({ _tag: "BudgetSpent", ...facts }),
    cure: () =>
      "If the costs are fair, raise settling.dailyBudget, or settling.grossDailyBudget if the alarm names it. " +
      "Else look up on L1 what the transactions were paid. Earnings offset gas only with two providers in l1.url."
  }),
  GasTooDear: kind({
    severity: "blocking",
    after: "20 minutes",
    expires: "2 minutes",
    meaning: "Gas costs more than the operator's limit. L1 reverts blocks that are not settled in time.",
    facts: alarmingHolds.GasTooDear,
    message: (facts) => explainHold({ _tag: "GasTooDear", ...facts }),
    cure: () =>
      "Wait until gas is cheaper, or raise settling.maxFeePerGas, settling.maxPriorityFeePerGas or settling.maxLoss, " +
      "whichever the alarm names. Blocks that are not settled in time are reverted."
  }),
  RepeatedReverts: kind({
    severity: "warning",
    expires: "2 minutes",
    meaning: "L1 reverted several transactions of a kind in a row. The node backs off from that kind. " +
      "The alarm is blocking if those are the transactions that settle blocks.",
    facts: alarmingHolds.RepeatedReverts,
    about: "kind",
    blocks: ({ kind }) => kind === "update",
    message: (facts) => explainHold({ _tag: "RepeatedReverts", ...facts }),
    cure: () =>
      "Look up the transaction on L1. If it ran out of gas, put another provider first in l1.url. " +
      "If another prover has made the same call just before, the node has only lost a race. " +
      "Otherwise check that the node's version and configuration are the rollup's. " +
      "Then run `lignum jobs retry --all` to end a prover's back-off."
  }),
  ForeignTransaction: kind({
    severity: "blocking",
    after: "10 minutes",
    expires: "2 minutes",
    meaning: "A transaction that the node did not send is on its way from the node's account. The node waits for it.",
    facts: { ...alarmingHolds.ForeignTransaction, ...sender },
    message: ({ account, ...facts }) =>
      [explainHold({ _tag: "ForeignTransaction", ...facts }), account].join(" ").trim(),
    cure: () =>
      "Send that transaction again at a higher fee, or cancel it, with the wallet that sent it. Use another account for other purposes. " +
      "If neither you nor a program of yours sent it, follow \"After a theft\" in docs/prover/keys.md."
  }),
  NonceUnexplained: kind({
    severity: "blocking",
    after: "1 minute",
    expires: "2 minutes",
    meaning:
      "L1 says that a nonce is used, and does not show by which transaction. Until it does, the node's own transaction may still be valid.",
    facts: alarmingHolds.NonceUnexplained,
    message: (facts) => explainHold({ _tag: "NonceUnexplained", ...facts }),
    cure: () =>
      "Check the account's nonce at another L1 provider. Name at least two providers in l1.url, so that the node compares them."
  }),
  TransactionRefused: kind({
    severity: "blocking",
    after: "10 minutes",
    expires: "2 minutes",
    meaning: "L1 does not take a transaction of the node.",
    facts: alarmingHolds.TransactionRefused,
    message: (facts) => explainHold({ _tag: "TransactionRefused", ...facts }),
    cure: () => "Fix what L1 names, or add another L1 provider to l1.url."
  }),
  TransactionTooLarge: kind({
    severity: "blocking",
    expires: "2 minutes",
    meaning: "Even the smallest update has more bytes than L1's mempools take.",
    facts: alarmingHolds.TransactionTooLarge,
    message: (facts) => explainHold({ _tag: "TransactionTooLarge", ...facts }),
    cure: () =>
      "Tell the rollup's team: its proof system must make smaller final proofs, or its checkpoints must be closer together, " +
      "because an update's proof must reach up to a checkpoint."
  }),
  SignatureMissing: kind({
    severity: "blocking",
    after: "1 minute",
    expires: "2 minutes",
    meaning: "The remote signer gives no signature. The node keeps proving, and sends nothing new.",
    facts: alarmingHolds.SignatureMissing,
    message: (facts) => explainHold({ _tag: "SignatureMissing", ...facts }),
    cure: () =>
      "Check that the remote signer in `l1.signer` runs, has the account's key, and is set to L1's chain id. The node keeps asking."
  }),
  StoredTransactionUnreadable: kind({
    severity: "blocking",
    expires: "2 minutes",
    meaning:
      "The database has a transaction that cannot be read. L1 may still include it, so the node signs nothing else until L1 has used its nonce.",
    facts: alarmingHolds.StoredTransactionUnreadable,
    message: (facts) => explainHold({ _tag: "StoredTransactionUnreadable", ...facts }),
    cure: () =>
      "Restore the row from a copy of the database. Or use up the nonce: send an empty transaction with it from the node's account, with any wallet."
  }),
  AccountEmpty: kind({
    severity: "blocking",
    expires: "2 minutes",
    meaning:
      "The account cannot pay for the gas of the next transaction. The node keeps proving, and other provers may settle its proofs.",
    facts: { ...alarmingHolds.AccountEmpty, ...sender, ...unclaimed },
    message: (facts) =>
      withCredit(`the next transaction waits: ${explainHold({ _tag: "AccountEmpty", ...facts })}`, facts.credit),
    cure: ({ account, credit }) =>
      fundAccount(account ?? "the node's account, which `lignum balance` shows") + claimHint(credit)
  }),
  AccountLow: kind({
    severity: "warning",
    meaning: "The account that pays for L1's gas can soon pay for no more updates.",
    /** The balance is in wei. */
    facts: { account: Address, balance: Schema.BigIntFromString, updates: Schema.Int, ...unclaimed },
    message: ({ account, balance, credit, updates }) =>
      withCredit(
        `the account ${account} has ${ether(balance)} left, enough for the gas of about ${countOf(updates, "update")}`,
        credit
      ),
    cure: ({ account, credit }) => `Send ether to ${account}.${claimHint(credit)}`
  }),
  StoredTransactionForeign: kind({
    severity: "warning",
    meaning: "The database has a transaction that this node did not sign. The node does not send it.",
    facts: { hash: TransactionHash, reason: Schema.String },
    about: "hash",
    message: ({ hash, reason }) =>
      `the database has a transaction that this node did not sign (${hash}): ${reason}; it is not sent`,
    cure: () =>
      "If you have given the node another key, the transaction is of the former one, and nothing is wrong. Otherwise find out " +
      "who can write to the node's database, and change its password. Restart the node to end this alarm."
  })
} as const
