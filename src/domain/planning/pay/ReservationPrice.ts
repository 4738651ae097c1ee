/**
 * Decides whether proving a block pays at the operator's reservation price (OC-3). Pure: the tree planner acts on the
 * result.
 */
import { max } from "effect/BigInt"
import { type BlockNumber, cappedWei, type ProverGas, type ProverPrice, Wei } from "../../Amount.ts"
import { topUpDue } from "../../contracts/MarketRules.ts"
import { ageBonus, type BonusRule, type PotSplit, type RewardShares, splitPot } from "../../contracts/Rewards.ts"
import type { FirstVote } from "./FirstVote.ts"

/** The data of a block that determines its pay. */
export interface PricedBlock {
  readonly number: BlockNumber
  /** The prover fees of its transfers (RW-1). */
  readonly proverFees: Wei
  readonly proverGas: ProverGas
}

/** The operator's price, and the rules for its pay. */
export interface WorkPolicy {
  /** The lowest price for which to prove, in wei per prover gas. */
  readonly reservationPrice: ProverPrice
  /** What new blocks pay for a unit, if the operator takes losses to reach them (`work.unblockAtLoss`). */
  readonly priceAhead?: bigint | undefined
  /** Set if the operator takes losses, and the node must still earn its vote. */
  readonly firstVote?: FirstVote | undefined
  /** How pots are split (RW-2). */
  readonly shares: RewardShares
  /** Whether merging is paid work. If not, the leaf prover gets the merge share (RW-2). */
  readonly mergeWork: boolean
  /** The rule for the age bonus (RW-6). */
  readonly bonus: BonusRule
  /**
   * The protocol reserve, which pays the bonuses, and the last settled block at that time. Undefined: it pays every
   * bonus.
   */
  readonly reserve?: { readonly amount: bigint; readonly tip: number } | undefined
  /** The amount up to which the settlement fund fills a pot (RW-11). Default: 0. */
  readonly minPot?: bigint | undefined
  /** The settlement fund, and the last settled block at that time. Undefined: it fills every pot. */
  readonly fund?: { readonly amount: bigint; readonly tip: number } | undefined
}

/** A block that does not pay. */
export interface PassedOver {
  readonly number: BlockNumber
  /** The leaf prover's pay if the block were settled now, in wei. */
  readonly pays: Wei
  /** The operator's price for the block, in wei. */
  readonly asked: Wei
}

/** What proving a block would lose. */
export const lossOf = (block: PassedOver | undefined): bigint => block === undefined ? 0n : block.asked - block.pays

/**
 * The part of a block's bonus that the reserve has. The blocks before it are paid first, and their bonus is no smaller.
 */
const coveredBonus = (number: BlockNumber, bonus: bigint, { reserve }: WorkPolicy): bigint => {
  if (reserve === undefined) return bonus
  const left = reserve.amount - bonus * BigInt(Math.max(number - reserve.tip - 1, 0))
  return left >= bonus ? bonus : left > 0n ? left : 0n
}

/** The part of a block's top-up that the fund has, even if the blocks before it are empty. */
const coveredTopUp = ({ number, proverFees }: PricedBlock, { fund, minPot = 0n }: WorkPolicy): bigint => {
  const topUp = topUpDue({ minPot }, proverFees)
  if (fund === undefined) return topUp
  const left = fund.amount - minPot * BigInt(Math.max(number - fund.tip - 1, 0))
  return left >= topUp ? topUp : left > 0n ? left : 0n
}

/** Splits a block's pot into its shares, with as much top-up and age bonus as the fund and the reserve cover. */
const splitOf = (block: PricedBlock, age: bigint | undefined, policy: WorkPolicy): PotSplit => {
  const { number, proverFees } = block
  const pot = Wei.make(proverFees + coveredTopUp(block, policy))
  const bonus = age === undefined ? 0n : coveredBonus(number, ageBonus(policy.bonus, age), policy)
  return splitPot(pot, policy.shares, policy.mergeWork, Wei.make(bonus))
}

/**
 * The pay of a block's prover if the block were settled now: its share of the fees, and of the top-up and the bonus
 * as far as the fund and the reserve have them.
 *
 * @param age seconds since L1 registered the first checkpoint at or after the block; undefined if there is none
 */
export const leafPay = (block: PricedBlock, age: bigint | undefined, policy: WorkPolicy): Wei => {
  const split = splitOf(block, age, policy)
  return Wei.make(split.leaf + split.bonus)
}

/** What a block would add to the pay for merges. */
export const mergePay = (block: PricedBlock, age: bigint | undefined, policy: WorkPolicy): Wei =>
  splitOf(block, age, policy).merge

/** Returns the price that the node expects for later blocks if it proves this one. */
const expectedPrice = ({ number }: PricedBlock, age: bigint | undefined, policy: WorkPolicy): bigint => {
  const { firstVote, priceAhead = 0n } = policy
  const earnsVote = firstVote !== undefined && number <= firstVote.lastBlock && (age ?? -1n) >= firstVote.minAge
  return earnsVote ? max(firstVote.price, priceAhead) : priceAhead
}

/**
 * Returns the block with its pay and its price if the pay is too low. Undefined if the pay is enough, or would be at
 * the price that the node expects for later blocks.
 */
export const passesOver = (block: PricedBlock, age: bigint | undefined, policy: WorkPolicy): PassedOver | undefined => {
  const pays = leafPay(block, age, policy)
  // A header may state any prover gas.
  const asked = policy.reservationPrice * block.proverGas
  if (pays >= asked) return undefined
  // No raise reprices a block, and it holds up all that have the new price. So it counts as one of those.
  const repriced = { ...block, proverFees: cappedWei(expectedPrice(block, age, policy) * block.proverGas) }
  if (repriced.proverFees > block.proverFees && leafPay(repriced, undefined, policy) >= asked) return undefined
  return { number: block.number, pays, asked: cappedWei(asked) }
}
