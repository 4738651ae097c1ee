/**
 * The parts of the rollup's state that the contracts' state can replace: the provers, their bookings, and the books. A
 * snapshot takes them from there, and so does a view that has skipped the logs of an oversized block.
 */
import { max } from "effect/BigInt"
import type { RollupState } from "../RollupState.ts"
import type { ContractState } from "./ContractState.ts"

type Restated = Pick<RollupState, "assignees" | "bookings" | "books" | "own" | "provers">

/**
 * Derives the vault's books from its stored balances. No getter has the sum of all credits, so all other ether counts
 * as credited. If that does not even cover this account, the audit finds the shortfall.
 */
const booksOf = ({ debts, vault }: ContractState, { claimed }: RollupState["books"]): RollupState["books"] => {
  const { balance, credit, protocolReserve, redundancyReserve, settlementFund = 0n, unallocated } = vault
  const uncredited = unallocated + redundancyReserve + protocolReserve + settlementFund
  return { credited: claimed + max(balance - uncredited, credit), claimed, debts }
}

/** Continues the account's totals with its stored credit. What it earned and claimed in between is not known. */
const ownOf = ({ vault }: ContractState, before: RollupState["own"]): RollupState["own"] => {
  const credited = max(before.credited, before.claimed + vault.credit)
  const { refunded = 0n, unclassified = 0n } = before
  const kinds = { refunded, unclassified: unclassified + credited - before.credited }
  return { ...before, ...kinds, credited, claimed: credited - vault.credit }
}

/**
 * Takes the provers, bookings and books from the contracts' state.
 *
 * @param before an older state, whose totals are continued
 */
export const restated = (contracts: ContractState, before: RollupState): Restated => ({
  provers: contracts.provers,
  assignees: contracts.assignees,
  ...contracts.bookings.length > 0 ? { bookings: contracts.bookings } : {},
  books: booksOf(contracts, before.books),
  own: ownOf(contracts, before.own)
})
