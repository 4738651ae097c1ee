/**
 * Proves from the events themselves that a list of them is complete. Pure.
 *
 * - Each settlement continues the one before it, except after a resumption (ST-11). The last one ends at L1's tip.
 * - A claim pays out all credit (RW-5). So an account's credits since a claim equal its next claim, or `creditOf`.
 *
 * Example: after a claim, the logs credit 3 and 4 wei, and the next claim is of 9 wei. So a credit of 2 wei is missing.
 */
import { Result } from "effect"
import type { Address } from "../../../domain/Hash.ts"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import type { L1Event } from "./Events.ts"

/** A block of the rollup. Its hash is compared where both sides have it. */
export interface Tip {
  readonly number: number
  readonly hash?: string | undefined
}

/** The contracts' state between two L1 blocks, as far as it is known. */
export interface ContractTotals {
  /** The last settled block. */
  readonly tip?: Tip | undefined
  /** The account's unclaimed credit, in wei. */
  readonly credit?: bigint | undefined
}

/** The totals computed from the events so far, and how far they have been checked. */
export interface RunningTotals {
  readonly tip: Tip | undefined
  /** No settlement can be missing before this L1 block. */
  readonly tipCheckedBefore: number
  /** Only a lower bound unless `isExact`. */
  readonly credit: bigint
  readonly isExact: boolean
  /** The credits before this L1 block are proven, or listed in `unproven`. */
  readonly creditCheckedBefore: number
  /** The L1 blocks whose credits nothing can prove. */
  readonly unproven: ReadonlyArray<BlockRange>
}

/** The totals after a check, or a text that says what is wrong with the logs. */
export type Checked = Result.Result<RunningTotals, string>

/**
 * Returns the running totals with which a check begins at L1 block `from`. An unknown credit starts as a lower bound of
 * 0.
 */
export const startCount = ({ credit, tip }: ContractTotals, from: number): RunningTotals => ({
  tip,
  tipCheckedBefore: from,
  credit: credit ?? 0n,
  isExact: credit !== undefined,
  creditCheckedBefore: from,
  unproven: []
})

/** Returns what the running totals tell of the contracts' state. The credit is undefined unless it is exact. */
export const tallyOf = ({ credit, isExact, tip }: RunningTotals): ContractTotals => ({
  tip,
  credit: isExact ? credit : undefined
})

/** Marks the credits up to an L1 block as impossible to check. */
export const withUnproven = (count: RunningTotals, block: number): RunningTotals => {
  const last = count.unproven.at(-1)
  const isAdjacent = last !== undefined && last.to + 1 >= count.creditCheckedBefore
  const range = { from: isAdjacent ? last.from : count.creditCheckedBefore, to: block }
  const unproven = [...isAdjacent ? count.unproven.slice(0, -1) : count.unproven, range]
  return { ...count, unproven, creditCheckedBefore: block + 1 }
}

/** Checks that the settlements so far end at the given L2 block. */
const checkTip = (count: RunningTotals, { hash, number }: Tip, block: number): Checked => {
  const { tip = { number, hash } } = count
  const isSame = tip.number === number && (tip.hash ?? hash) === (hash ?? tip.hash)
  if (isSame) return Result.succeed({ ...count, tip: { number, hash }, tipCheckedBefore: block })
  const stated = tip.number === number ? "another block with that number" : `block ${number}`
  return Result.fail(
    `its settlements before L1 block ${block} end at block ${tip.number}, but L1 had settled ${stated}`
  )
}

/**
 * Checks that the credits so far add up to `credit`.
 *
 * @param block the L1 block in or after which the account had that credit
 */
const checkCredit = (count: RunningTotals, credit: bigint, block: number): Checked => {
  if (count.isExact ? count.credit !== credit : count.credit > credit) {
    const since = `its credits from L1 block ${count.creditCheckedBefore} to ${block}`
    return Result.fail(`${since} leave ${count.credit} wei in the vault, but the account had ${credit} wei`)
  }
  const checked = count.credit === credit ? count : withUnproven(count, block)
  const creditCheckedBefore = Math.max(checked.creditCheckedBefore, block)
  return Result.succeed({ ...checked, credit, isExact: true, creditCheckedBefore })
}

/** Adds an event to the running totals. Fails if the event shows that an earlier one is missing. */
export const afterEvent = (count: RunningTotals, event: L1Event, account: Address | undefined): Checked => {
  const { block } = event.at
  switch (event._tag) {
    case "StateUpdated": {
      const tip = { number: event.to.number, hash: event.to.hash }
      return Result.map(checkTip(count, event.from, block), (checked) => ({ ...checked, tip }))
    }
    case "Resumed":
      return Result.succeed({ ...count, tip: { number: event.to.number, hash: event.to.hash } })
    case "Credited":
      return Result.succeed(event.account === account ? { ...count, credit: count.credit + event.amount } : count)
    case "Claimed":
      if (event.account !== account) return Result.succeed(count)
      return Result.map(checkCredit(count, event.amount, block), (checked) => ({ ...checked, credit: 0n }))
    case "LogsSkipped":
      return Result.succeed({ ...withUnproven(count, block), credit: 0n, isExact: false })
    default:
      return Result.succeed(count)
  }
}

/** Adds events to the running totals in order. Fails at the first event that shows an earlier one to be missing. */
export const afterEvents = (
  count: RunningTotals,
  events: ReadonlyArray<L1Event>,
  account: Address | undefined
): Checked =>
  events.reduce<Checked>(
    (checked, event) => Result.flatMap(checked, (before) => afterEvent(before, event, account)),
    Result.succeed(count)
  )

/** Compares the running totals with what the contracts store after an L1 block. */
export const withStored = (count: RunningTotals, { credit, tip }: ContractTotals, block: number): Checked => {
  const checked = tip === undefined ? Result.succeed(count) : checkTip(count, tip, block + 1)
  if (credit === undefined) return checked
  return checked.pipe(
    Result.flatMap((before) => checkCredit(before, credit, block)),
    Result.map((after) => ({ ...after, creditCheckedBefore: block + 1 }))
  )
}
