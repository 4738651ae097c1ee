/**
 * Adds up a prover's profit: what L1 has credited, less the gas of its account's transactions and the proofs that
 * the node has bought. Pure. For the same time, the credits and the gas are those of its statement (`Statement.ts`).
 *
 * The store's other records cannot tell the profit. `earnings` lacks the credits from other provers' updates, and
 * `spendings` counts more than a receipt says, to guard the budget. L1's total credit cannot serve as it is, either:
 * that total may include months whose gas is unknown. So a book counts both sides from the same moment on.
 */
import { Schema, Struct } from "effect"
import { day, type Spending } from "./Budget.ts"

const Amount = Schema.BigIntFromString

/** L1 executes an update that has lost its race, so `updates` includes those. */
const GasByPurpose = Schema.Struct({
  updates: Amount,
  redundant: Amount,
  claims: Amount,
  cancelled: Amount,
  reverted: Amount,
  other: Amount,
  bookings: Schema.optionalKey(Amount),
  /** Transactions of the account that the node has not sent, such as those of `lignum claim` or a wallet. */
  commands: Schema.optionalKey(Amount)
})

const Purpose = Schema.Literals(Struct.keys(GasByPurpose.fields))
export type Purpose = typeof Purpose.Type

/** An hour or a day in UTC, with what the node learned in it. */
const Period = Schema.Struct({ start: Schema.Int, credited: Amount, gas: Amount, proofs: Schema.optionalKey(Amount) })
type Period = typeof Period.Type

export const Profit = Schema.Struct({
  since: Schema.Int,
  /** With refunds of gas. */
  credited: Amount,
  gas: GasByPurpose,
  /** What proofs from a service have cost, or may still cost. Absent if the node has bought none. */
  proofs: Schema.optionalKey(Amount),
  /** The account's transactions whose gas is not counted, because L1's providers no longer showed them. */
  uncounted: Schema.Int,
  /** Whether the node has skipped events of L1. A credit that was claimed during that gap is not counted. */
  hasGap: Schema.Boolean,
  /** The newest periods in which something happened. */
  hours: Schema.Array(Period),
  days: Schema.Array(Period)
}).annotate({ identifier: "Profit" })
export type Profit = typeof Profit.Type

/** The account's totals in the view of L1. Totals from different snapshots start from different blocks. */
const Totals = Schema.Struct({
  /** Names the rollup and the accounts. */
  owner: Schema.String,
  snapshotAt: Schema.NullOr(Schema.Int),
  credited: Amount,
  claimed: Amount
})
export type Totals = typeof Totals.Type

export const ProfitBook = Schema.Struct({
  profit: Profit,
  totals: Schema.NullOr(Totals),
  /** The newest payments. A retried commit or a reorganisation ends a nonce twice, and L1 charges it once. */
  payments: Schema.Array(Schema.Struct({ nonce: Schema.Int, purpose: Purpose, paid: Amount })),
  /** Each earlier nonce is counted, or among the `uncounted`, or was used before the book began. */
  checkedNonce: Schema.optionalKey(Schema.Int)
})
export type ProfitBook = typeof ProfitBook.Type

const kept = { hours: 24, days: 30, payments: 16, uncheckedPayments: 1_024 }

/** Returns an empty profit record that counts from `since`, in milliseconds since 1970. */
export const openBook = (since: number): ProfitBook => {
  const gas = { updates: 0n, redundant: 0n, claims: 0n, cancelled: 0n, reverted: 0n, other: 0n }
  const profit = { since, credited: 0n, gas, uncounted: 0, hasGap: false, hours: [], days: [] }
  return { profit, totals: null, payments: [] }
}

/** Returns the wei paid for gas, summed over all purposes. */
export const totalGas = ({ gas }: Profit): bigint => Object.values(gas).reduce((sum, paid) => sum + paid)

/**
 * Adds credits, gas and proof costs to the hour and the day of `now`. Keeps the newest 24 hourly and 30 daily entries.
 */
const withHistory = (profit: Profit, now: number, credited: bigint, gas: bigint, proofs = 0n): Profit => {
  const add = (periods: ReadonlyArray<Period>, length: number, most: number): ReadonlyArray<Period> => {
    const start = now - now % length
    const known: Period = periods.find((period) => period.start === start) ?? { start, credited: 0n, gas: 0n }
    const bought = proofs === 0n ? {} : { proofs: (known.proofs ?? 0n) + proofs }
    const sum = { ...known, credited: known.credited + credited, gas: known.gas + gas, ...bought }
    return [...periods.filter((period) => period !== known), sum].slice(-most)
  }
  return { ...profit, hours: add(profit.hours, day / 24, kept.hours), days: add(profit.days, day, kept.days) }
}

/**
 * Counts what L1 has credited since the book's last totals. A reorganisation makes that amount negative. Across a gap
 * in L1's events, only the growth of the claimable amount counts. Totals of another owner start a new book.
 */
export const withTotals = (book: ProfitBook, totals: Totals, now: number): ProfitBook => {
  const { profit, totals: before } = book
  if (before === null) return { ...book, totals }
  if (before.owner !== totals.owner) return { ...openBook(now), totals }
  const isGap = before.snapshotAt !== totals.snapshotAt
  // Only the claimable amount is exact on both sides of a gap.
  const grown = totals.credited - totals.claimed - (before.credited - before.claimed)
  const credited = !isGap ? totals.credited - before.credited : grown > 0n ? grown : 0n
  const sums = { ...profit, credited: profit.credited + credited, hasGap: profit.hasGap || isGap }
  return { ...book, totals, profit: withHistory(sums, now, credited, 0n) }
}

/** Counts a purchase of a proof. Its correction may be negative. */
export const withProofs = (book: ProfitBook, cost: bigint, now: number): ProfitBook => {
  const { profit } = book
  return cost === 0n
    ? book
    : { ...book, profit: withHistory({ ...profit, proofs: (profit.proofs ?? 0n) + cost }, now, 0n, 0n, cost) }
}

export interface Payment extends Pick<Spending, "kind" | "nonce" | "outcome"> {
  /** What the receipt says, in wei. */
  readonly paid: bigint
}

const purposes: Partial<Record<Payment["kind"], Purpose>> = {
  update: "updates",
  redundant: "redundant",
  claim: "claims",
  book: "bookings"
}

/**
 * Returns the category under which a payment's gas is counted: by its kind if it succeeded, and otherwise "cancelled"
 * or "reverted".
 */
const purposeOf = ({ kind, outcome }: Payment): Purpose => {
  if (outcome !== "done") return outcome === "undone" ? "cancelled" : "reverted"
  return purposes[kind] ?? "other"
}

/**
 * Records the gas paid for a nonce, under its purpose and in the history. It replaces an earlier payment with the same
 * nonce.
 */
const withGas = (
  book: ProfitBook,
  { nonce, paid, purpose }: ProfitBook["payments"][number],
  now: number
): ProfitBook => {
  const { checkedNonce = Infinity, payments, profit } = book
  const earlier = payments.find((each) => each.nonce === nonce) ?? { nonce, purpose, paid: 0n }
  const gas = { ...profit.gas }
  gas[earlier.purpose] = (gas[earlier.purpose] ?? 0n) - earlier.paid
  gas[purpose] = (gas[purpose] ?? 0n) + paid
  const all = [...payments.filter((each) => each !== earlier), { nonce, purpose, paid }]
  const needed = all.filter((each, index) => each.nonce >= checkedNonce || index >= all.length - kept.payments)
  const counted = withHistory({ ...profit, gas }, now, 0n, paid - earlier.paid)
  return { ...book, profit: counted, payments: needed.slice(-kept.uncheckedPayments) }
}

/**
 * Adds the gas of one of the outbox's transactions. A foreign one has no receipt here, and `withCommands` counts it.
 */
export const withPayment = (book: ProfitBook, payment: Payment, now: number): ProfitBook => {
  const { nonce, outcome, paid } = payment
  return outcome === "foreign" ? book : withGas(book, { nonce, paid, purpose: purposeOf(payment) }, now)
}

/**
 * Returns the nonces before `before` that the account has used since the book began, and whose gas the book lacks. Only
 * the newest `kept.uncheckedPayments` nonces are checked.
 */
export const unknownNonces = ({ checkedNonce, payments }: ProfitBook, before: number): ReadonlyArray<number> => {
  const known = new Set(payments.map(({ nonce }) => nonce))
  const first = checkedNonce ?? before
  // A faulty provider can name any nonce.
  const length = Math.min(Math.max(before - first, 0), kept.uncheckedPayments)
  return Array.from({ length }, (_, index) => before - length + index).filter((nonce) => !known.has(nonce))
}

/** What L1 shows of the account's transactions before a nonce. */
export interface Commands {
  readonly before: number
  /** The gas of each nonce whose receipt it has shown, in wei. */
  readonly paid: ReadonlyMap<number, bigint>
}

/**
 * Counts the transactions that the node has not sent.
 *
 * A lagging provider does not lower `checkedNonce`, because the nonces in between would count twice. Only a fall by
 * more than `kept.uncheckedPayments` lowers it, so that an invented nonce does not stop the counting for ever.
 */
export const withCommands = (book: ProfitBook, { before, paid }: Commands, now: number): ProfitBook => {
  const { checkedNonce = before } = book
  const isLagging = before < checkedNonce && checkedNonce - before <= kept.uncheckedPayments
  if (isLagging) return book
  const unknown = unknownNonces(book, before)
  const shown = unknown.filter((nonce) => paid.has(nonce))
  const counted = shown.reduce(
    (sum, nonce) => withGas(sum, { nonce, paid: paid.get(nonce)!, purpose: "commands" }, now),
    book
  )
  const profit = { ...counted.profit, uncounted: counted.profit.uncounted + unknown.length - shown.length }
  return { ...counted, profit, checkedNonce: before }
}
