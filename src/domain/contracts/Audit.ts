/**
 * The vault's books: its credits, claims and debts by its events, and its balances (RW-5, RW-7).
 */
import { Schema } from "effect"
import { BlockNumber } from "../Amount.ts"
import { exactAmount } from "../Ether.ts"
import { Address, TransactionHash } from "../Hash.ts"
import { creditKinds, type Reserve } from "./Rewards.ts"

/** The vault's totals. Every wei that was paid in was credited, is in a reserve, or is unallocated. */
export const Books = Schema.Struct({
  funded: Schema.BigIntFromString,
  /** Credited to all accounts since deployment, and what of it they have drawn. */
  credited: Schema.BigIntFromString,
  claimed: Schema.BigIntFromString,
  /** Missing prover fees of settled blocks, which later deposits pay (RW-9). */
  debts: Schema.BigIntFromString,
  redundancyReserve: Schema.BigIntFromString,
  protocolReserve: Schema.BigIntFromString,
  /** Absent until the first payment into it (RW-11). */
  settlementFund: Schema.optionalKey(Schema.BigIntFromString)
})
export type Books = typeof Books.Type

export const emptyBooks: Books = {
  funded: 0n,
  credited: 0n,
  claimed: 0n,
  debts: 0n,
  redundancyReserve: 0n,
  protocolReserve: 0n
}

const reserveFields = {
  redundancy: "redundancyReserve",
  protocol: "protocolReserve",
  settlement: "settlementFund"
} as const

/** Moves an amount into a reserve; a negative one out of it. */
export const reserve = (books: Books, which: Reserve, amount: bigint): Books => {
  const field = reserveFields[which]
  return { ...books, [field]: (books[field] ?? 0n) + amount }
}

/** Moves redundancy shares that expired to the protocol reserve (RW-4). */
export const lapse = (books: Books, amount: bigint): Books =>
  reserve(reserve(books, "redundancy", -amount), "protocol", amount)

/** Returns the credit that accounts have not claimed yet. */
export const owed = ({ claimed, credited }: Books): bigint => credited - claimed

/** Returns the money that is paid in and not in any pot yet. Below zero when more was paid out than came in. */
export const unallocated = (
  { credited, funded, protocolReserve, redundancyReserve, settlementFund = 0n }: Books
): bigint => funded - credited - redundancyReserve - protocolReserve - settlementFund

/** The money for new pots: the unallocated money, without that for debts (RW-9). */
export const available = (books: Books): bigint => {
  const free = unallocated(books) - books.debts
  return free > 0n ? free : 0n
}

/** The vault's balances, and those of one account, as of one L1 block, in wei. */
export interface VaultBalances {
  /** Owed to the account. */
  readonly credit: bigint
  readonly unallocated: bigint
  readonly redundancyReserve: bigint
  readonly protocolReserve: bigint
  /** Default: 0 (RW-11). */
  readonly settlementFund?: bigint
  /** Ether that the contract holds. */
  readonly balance: bigint
}

/** The books of a vault with these balances. Its deposits are its credits plus its balances. */
export const booksWith = (
  { claimed, credited, debts }: Pick<Books, "claimed" | "credited" | "debts">,
  { protocolReserve, redundancyReserve, settlementFund = 0n, unallocated }: Omit<VaultBalances, "balance">
): Books => {
  const funded = credited + unallocated + redundancyReserve + protocolReserve + settlementFund
  const books = { funded, credited, claimed, debts, redundancyReserve, protocolReserve }
  return settlementFund === 0n ? books : { ...books, settlementFund }
}

const compared = ["credit", "unallocated", "redundancyReserve", "protocolReserve", "settlementFund"] as const

/** A difference that the auditor found. */
export const Difference = Schema.TaggedUnion({
  /** The contract and its events disagree about a balance. */
  Balance: {
    which: Schema.Literals(compared),
    onL1: Schema.BigIntFromString,
    byEvents: Schema.BigIntFromString
  },
  /** The vault holds less than it owes. */
  Shortfall: { holds: Schema.BigIntFromString, owes: Schema.BigIntFromString },
  /** A transaction of this node's credited another amount than the rules demand. */
  Reward: {
    transaction: TransactionHash,
    block: BlockNumber,
    account: Address,
    kind: Schema.Literals(creditKinds),
    credited: Schema.BigIntFromString,
    due: Schema.BigIntFromString
  }
})
export type Difference = typeof Difference.Type

const balances = {
  credit: "this node's credit",
  unallocated: "the unallocated balance",
  redundancyReserve: "the redundancy reserve",
  protocolReserve: "the protocol reserve",
  settlementFund: "the settlement fund"
}

/** A difference in one sentence. */
export const explainDifference = (difference: Difference): string => {
  switch (difference._tag) {
    case "Balance":
      return `${balances[difference.which]} is ${exactAmount(difference.onL1)} on L1 ` +
        `and ${exactAmount(difference.byEvents)} by its events`
    case "Shortfall":
      return `the vault holds ${exactAmount(difference.holds)} and owes ${exactAmount(difference.owes)}`
    case "Reward": {
      const { account, block, credited, due, kind, transaction } = difference
      return `the ${kind} credit of ${account} for block ${block} is ${exactAmount(credited)} in ${transaction}, ` +
        `and ${exactAmount(due)} by the rules`
    }
  }
}

/** Compares the books with what the contract stores. `credit` is what the books owe the account. */
export const compareBalances = (
  books: Books,
  credit: bigint,
  vault: Omit<VaultBalances, "balance">
): ReadonlyArray<Difference> => {
  const onL1 = { settlementFund: 0n, ...vault }
  const byEvents = { settlementFund: 0n, ...books, credit, unallocated: unallocated(books) }
  return compared
    .filter((which) => onL1[which] !== byEvents[which])
    .map((which) => ({ _tag: "Balance", which, onL1: onL1[which], byEvents: byEvents[which] }))
}

/** Compares the books with the ether that the contract holds. It owes all that was paid in and not claimed. */
export const compareEther = ({ claimed, funded }: Books, holds: bigint): ReadonlyArray<Difference> =>
  holds < funded - claimed ? [{ _tag: "Shortfall", holds, owes: funded - claimed }] : []
