/**
 * A prover's account statement: its balances, and the entries that change them. Pure.
 *
 * Invariant: the opening balances and all entries add up to the closing balances, or the statement lists what it lacks.
 *
 * Example: a claim of 5 ETH costs 0.001 ETH. Its payout moves 5 ETH from `vault` to `account`, and its gas takes
 * 0.001 ETH from `account`. So the prover has gained -0.001 ETH.
 */
import { Record } from "effect"
import type { Address, TransactionHash } from "./Hash.ts"

/**
 * Where a prover's money is: as ether in its accounts, as credit in the vault, in its bond, or owed by the vault. What
 * is owed may never come, so it counts in no total (RW-9).
 */
export const places = ["account", "vault", "bond", "owed"] as const
export type Place = typeof places[number]

/** An amount for each place, in wei. */
export type Amounts = Readonly<Record<Place, bigint>>

/** The balance of each place. Null where no provider keeps the state. */
export type Balances = Readonly<Record<Place, bigint | null>>

/** Builds a record with `valueOf`'s result for each place of a prover's money: account, vault, bond and owed. */
export const byPlace = <A>(valueOf: (place: Place) => A): Readonly<Record<Place, A>> =>
  Record.fromIterableWith(places, (place) => [place, valueOf(place)]) as Record<Place, A>

export const nothing: Amounts = byPlace(() => 0n)

/** Adds two sets of amounts, separately for the account, the vault, the bond and what is owed. */
export const plus = (one: Amounts, other: Amounts): Amounts => ({
  account: one.account + other.account,
  vault: one.vault + other.vault,
  bond: one.bond + other.bond,
  owed: one.owed + other.owed
})

/** Adds up the amounts in the account, the vault and the bond. What the vault owes does not count. */
export const gainOf = ({ account, bond, vault }: Amounts): bigint => account + vault + bond

export type EntryType = "credit" | "debt" | "gas" | "bond" | "payout" | "transfer"

export interface StatementEntry {
  /** In seconds since 1970. */
  readonly time: bigint
  readonly l1Block: number
  /** Null if only the balances show it. */
  readonly transaction: TransactionHash | null
  readonly type: EntryType
  /** What a credit was for, what gas was paid for, or what happened to a bond or a debt. */
  readonly kind: string
  /** The rollup's block of a credit or a debt. */
  readonly block?: number
  /** Set if a credit or a recorded debt is for the proofs of several blocks, which end with `block`. */
  readonly blocks?: number
  /** Who got a payout, or the other side of a transfer. */
  readonly address?: Address
  readonly change: Amounts
}

/** The sums of some entries, by their type and kind. */
export class Sums {
  total: Amounts = nothing
  readonly #lines = new Map<string, { type: EntryType; kind: string; count: number; change: Amounts }>()

  /** Adds an entry's change to the total, and to the sum and count of its type and kind. */
  add({ change, kind, type }: StatementEntry): void {
    const line = this.#lines.get(`${type} ${kind}`) ?? { type, kind, count: 0, change: nothing }
    this.#lines.set(`${type} ${kind}`, { type, kind, count: line.count + 1, change: plus(line.change, change) })
    this.total = plus(this.total, change)
  }

  /** The count and sum for each type and kind of entry, in the order credit, debt, gas, bond, payout, transfer. */
  get lines(): ReadonlyArray<{ type: EntryType; kind: string; count: number; change: Amounts }> {
    const order: ReadonlyArray<EntryType> = ["credit", "debt", "gas", "bond", "payout", "transfer"]
    return [...this.#lines.values()].toSorted((one, other) => order.indexOf(one.type) - order.indexOf(other.type))
  }

  /** Returns the net wei that entries of one type added to the account, the vault and the bond. A cost is negative. */
  gainFrom(type: EntryType): bigint {
    return this.lines.reduce((sum, line) => line.type === type ? sum + gainOf(line.change) : sum, 0n)
  }

  /**
   * The credits less gas, as the node counts profit. Transfers, and payouts to another address, are no profit or loss.
   */
  get profit(): bigint {
    return this.gainFrom("credit") + this.gainFrom("gas")
  }
}
