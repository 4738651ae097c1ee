/**
 * Finds what has changed a prover's balances without a log: reverts, lost races, cancellations and transfers.
 *
 * If the known entries of some blocks do not explain how the balances and nonces have changed, the search halves the
 * blocks until one is left, and reads that block's transactions. That takes about eleven states for each finding.
 */
import { Effect } from "effect"
import type { Transaction } from "viem"
import { toAddress, TransactionHash } from "../../../domain/Hash.ts"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import { nothing, plus, type StatementEntry } from "../../../domain/Statement.ts"
import type { History } from "../logs/Commands.ts"
import type { Gaps } from "./Gaps.ts"
import { accountsOf, type Holdings, holdingsAt, requestOrUndefined, type Owner } from "./Holdings.ts"
import { type Payment, readPayment } from "./Receipts.ts"

type Entries = ReadonlyArray<StatementEntry>
type Position = Pick<StatementEntry, "time" | "l1Block" | "transaction">

/** Some blocks with their known entries, and the holdings around them. */
export interface Stretch extends BlockRange {
  readonly entries: Entries
  readonly before: Holdings
  readonly after: Holdings
}

/** Returns the statement entry that deducts a transaction's gas cost from the account, labelled with its purpose. */
export const gasEntry = (position: Position, { gasCost, purpose }: Payment): StatementEntry => {
  return { ...position, type: "gas", kind: purpose, change: { ...nothing, account: -gasCost } }
}

/**
 * Returns the entry for a bond that was locked or returned.
 *
 * @param amount what the contract has taken, or has returned if it is negative
 */
export const bondEntry = (position: Position, amount: bigint): StatementEntry => {
  const change = { ...nothing, account: -amount, bond: amount }
  return { ...position, type: "bond", kind: amount < 0n ? "returned" : "locked", change }
}

/** Returns the part of a stretch's changes in balances and nonces that the entries do not explain. */
const unexplainedBy = (entries: Entries, { after, before }: Stretch): Holdings => {
  const known = entries.reduce((sum, { change }) => plus(sum, change), nothing)
  return {
    account: after.account - before.account - known.account,
    vault: after.vault - before.vault - known.vault,
    bond: after.bond - before.bond - known.bond,
    sent: after.sent - before.sent - entries.filter(({ type }) => type === "gas").length
  }
}

/** Finds the entries that have no log, by a binary search over an archive's balances. */
export class Unlogged {
  readonly #history: History
  readonly #owner: Owner
  readonly #gaps: Gaps

  constructor(history: History, owner: Owner, gaps: Gaps) {
    this.#history = history
    this.#owner = owner
    this.#gaps = gaps
  }

  /** All entries of a stretch, in the order of their blocks. */
  complete(stretch: Stretch): Effect.Effect<Entries> {
    return Effect.gen({ self: this }, function*() {
      const { entries, from, to } = stretch
      if (Object.values(unexplainedBy(entries, stretch)).every((rest) => Number(rest) === 0)) return entries
      if (from === to) return yield* this.#inBlock(stretch)
      const middle = Math.floor((from + to) / 2)
      const between = yield* holdingsAt(this.#history, this.#owner, middle)
      if (between === undefined) return yield* this.#noteUnreadable(stretch)
      const isEarly = ({ l1Block }: StatementEntry): boolean => l1Block <= middle
      const early = { ...stretch, to: middle, after: between, entries: entries.filter(isEarly) }
      const late = { ...stretch, from: middle + 1, before: between, entries: entries.filter((each) => !isEarly(each)) }
      return (yield* this.complete(early)).concat(yield* this.complete(late))
    })
  }

  /** Records as a gap that the provider lacks a stretch's blocks or states, and returns the entries already known. */
  #noteUnreadable({ entries, from, to }: Stretch): Effect.Effect<Entries> {
    this.#gaps.note(
      `some transactions of L1 blocks ${from} to ${to}: the provider does not give those blocks or states`
    )
    return Effect.succeed(entries)
  }

  /** Returns all entries of a single block, found from its transactions and the remaining changes of balances. */
  #inBlock(stretch: Stretch): Effect.Effect<Entries> {
    return Effect.gen({ self: this }, function*() {
      const l1Block = stretch.from
      const block = yield* requestOrUndefined(`L1 block ${l1Block}`, () => {
        return this.#history.client.getBlock({ blockNumber: BigInt(l1Block), includeTransactions: true })
      })
      if (block === undefined) return yield* this.#noteUnreadable(stretch)
      const position = { time: block.timestamp, l1Block, transaction: null }
      const entries = [...stretch.entries]
      for (const transaction of block.transactions) {
        const found = yield* this.#entriesOfTransaction(transaction, position, stretch.entries)
        if (found === undefined) return yield* this.#noteUnreadable(stretch)
        entries.push(...found)
      }
      const { bond, vault } = unexplainedBy(entries, stretch)
      if (bond !== 0n) entries.push(bondEntry(position, bond))
      if (vault !== 0n)
        entries.push({ ...position, type: "credit", kind: "not itemised", change: { ...nothing, vault } })
      const { account } = unexplainedBy(entries, stretch)
      // A contract's call or L1 itself can move ether, and neither is a transaction to the account.
      if (account !== 0n)
        entries.push({ ...position, type: "transfer", kind: "internal", change: { ...nothing, account } })
      return entries
    })
  }

  /**
   * Returns the entries for a transaction's gas and value, as far as they are the owner's and not known yet. Undefined
   * if its receipt is missing.
   */
  #entriesOfTransaction(sent: Transaction, inBlock: Position, known: Entries): Effect.Effect<Entries | undefined> {
    return Effect.gen({ self: this }, function*() {
      const accounts = accountsOf(this.#owner)
      const from = toAddress(sent.from)
      const to = sent.to === null ? undefined : toAddress(sent.to)
      const isOut = accounts.includes(from)
      const isIn = to !== undefined && accounts.includes(to)
      if (!isOut && !(isIn && sent.value > 0n)) return []
      const payment = yield* readPayment(this.#history, sent.hash)
      if (payment === undefined) return undefined
      const position = { ...inBlock, transaction: TransactionHash.make(sent.hash) }
      const hasGas = known.some(({ transaction, type }) => type === "gas" && transaction === position.transaction)
      const isBond = to === this.#history.deployment.provers
      const isTransfer = payment.hasSucceeded && sent.value > 0n && !isBond
      const purpose = isTransfer && payment.purpose === "other" ? "transfer" : payment.purpose
      const gas = isOut && !hasGas ? [gasEntry(position, { ...payment, purpose })] : []
      if (!isTransfer || isOut === isIn) return gas
      const address = isOut ? to : from
      const change = { ...nothing, account: isOut ? -sent.value : sent.value }
      return [...gas, {
        ...position,
        type: "transfer",
        kind: isOut ? "sent" : "received",
        ...address && { address },
        change
      }]
    })
  }
}
