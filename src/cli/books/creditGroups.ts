/**
 * Adds up a prover's credits for each day or each transaction.
 */
import { type Credited, firstBlockOf, type L1Event } from "../../chains/l1/logs/Events.ts"
import { type CreditKind, creditKinds } from "../../domain/contracts/Rewards.ts"
import { dateOf, dayOf } from "../../domain/Days.ts"
import { ether } from "../../domain/Ether.ts"
import type { TransactionHash } from "../../domain/Hash.ts"
import { moment } from "../support/output.ts"
import type { CsvLine } from "./exports.ts"
import { isoTime } from "./period.ts"

export type Grouping = "day" | "update"

/** The gas that the prover has paid for a transaction, in wei. Undefined if it is not known. */
export type GasOf = (transaction: TransactionHash) => bigint | undefined

interface Group {
  readonly at: Credited["at"]
  readonly amounts: Map<CreditKind, bigint>
  firstBlock: number
  lastBlock: number
  updates: number
  gasCost: bigint | undefined
}

/** Returns only the `Credited` events. */
export const creditsIn = (events: ReadonlyArray<L1Event>): ReadonlyArray<Credited> => {
  return events.filter((event) => event._tag === "Credited")
}

/**
 * Whether a transaction's events are those of a state update. A redundant proof and the late payment of a debt also
 * bring credits, but do not count.
 */
const isUpdate = (events: ReadonlyArray<L1Event>): boolean => {
  const paidLate = new Set(events.flatMap((event) => event._tag === "DebtPaid" ? [event.block] : []))
  return creditsIn(events).some(({ block, kind }) => kind !== "redundancy" && !(kind === "leaf" && paidLate.has(block)))
}

export class CreditGroups {
  readonly #by: Grouping
  readonly #groups = new Map<string, Group>()

  constructor(by: Grouping) {
    this.#by = by
  }

  /**
   * Adds each transaction's credits, gas cost and update count to its group. One unknown gas cost makes the group's
   * cost unknown.
   */
  add(events: ReadonlyArray<L1Event>, gasOf: GasOf): void {
    for (const [transaction, own] of Map.groupBy(events, ({ at }) => at.transaction)) {
      const credits = creditsIn(own)
      if (credits.length === 0) continue
      const group = this.#getOrCreateGroup(credits[0]!)
      const gasCost = gasOf(transaction)
      group.gasCost = gasCost === undefined || group.gasCost === undefined ? undefined : group.gasCost + gasCost
      group.updates += Number(isUpdate(own))
      for (const credit of credits) {
        const { amount, block, kind } = credit
        group.amounts.set(kind, (group.amounts.get(kind) ?? 0n) + amount)
        group.firstBlock = Math.min(group.firstBlock, firstBlockOf(credit))
        group.lastBlock = Math.max(group.lastBlock, block)
      }
    }
  }

  /** Returns the group to which a credit belongs, and creates it if needed. */
  #getOrCreateGroup({ at, block }: Credited): Group {
    const key = this.#by === "day" ? dateOf(dayOf(at.timestamp)) : at.transaction
    const group = this.#groups.get(key) ??
      { at, amounts: new Map(), firstBlock: block, lastBlock: block, updates: 0, gasCost: 0n }
    this.#groups.set(key, group)
    return group
  }

  /**
   * Returns a table with one row for each group, and one column for each kind of credit that occurs.
   *
   * @param unit the word for the rollup's blocks
   */
  rows(unit: string): ReadonlyArray<ReadonlyArray<string>> {
    const isDaily = this.#by === "day"
    const groups = [...this.#groups.values()]
    const kinds = creditKinds.filter((kind) => groups.some(({ amounts }) => amounts.has(kind)))
    const rows = [...this.#groups].map(([key, { amounts, at, firstBlock, lastBlock, updates }]) => [
      isDaily ? key : moment(1_000 * Number(at.timestamp)),
      firstBlock === lastBlock ? `${firstBlock}` : `${firstBlock} to ${lastBlock}`,
      ...kinds.map((kind) => ether(amounts.get(kind) ?? 0n)),
      ether(amounts.values().reduce((sum, amount) => sum + amount)),
      isDaily ? `${updates}` : key
    ])
    return [[isDaily ? "day" : "time", unit, ...kinds, "total", isDaily ? "updates" : "transaction"], ...rows]
  }

  /**
   * One CSV line for each kind of credit in each group. Only a group's first line has the gas, so that the column can
   * be added up.
   */
  get csvLines(): ReadonlyArray<CsvLine> {
    return [...this.#groups].flatMap(([key, { amounts, at, gasCost }]) => {
      const place = this.#by === "day"
        ? { time: key }
        : { time: isoTime(at.timestamp), l1Block: at.block, transaction: key }
      return [...amounts].map(([kind, amount], index) => ({
        ...place,
        kind,
        amount,
        gasCost: index === 0 ? gasCost : 0n
      }))
    })
  }
}
