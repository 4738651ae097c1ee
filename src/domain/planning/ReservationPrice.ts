/**
 * Decides whether proving a block pays at the operator's reservation price (OC-3). Pure: the tree planner acts on the result.
 */
import { type BlockNumber, cappedWei, type ProverGas, type ProverPrice, Wei } from "../Amount.ts"
import { ageBonus, type BonusRule, type RewardShares, splitPot } from "../contracts/Rewards.ts"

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
  /** How pots are split (RW-2). */
  readonly shares: RewardShares
  /** Whether merging is paid work. If not, the leaf prover gets the merge share (RW-2). */
  readonly mergeWork: boolean
  /** The rule for the age bonus (RW-6). */
  readonly bonus: BonusRule
}

/** A block that does not pay. */
export interface PassedOver {
  readonly number: BlockNumber
  /** The leaf prover's pay if the block were settled now, in wei. */
  readonly pays: Wei
  /** The operator's price for the block, in wei. */
  readonly asked: Wei
}

/**
 * The pay of a block's prover if the block were settled now: its share of the fees and of the bonus. The vault may hold less.
 *
 * @param age seconds since L1 registered the first checkpoint at or after the block; undefined if there is none
 */
export const leafPay = ({ proverFees }: PricedBlock, age: bigint | undefined, { bonus, mergeWork, shares }: WorkPolicy): Wei => {
  const split = splitPot(proverFees, shares, mergeWork, Wei.make(age === undefined ? 0n : ageBonus(bonus, age)))
  return Wei.make(split.leaf + split.bonus)
}

/** Returns the block with its pay and its price if the pay is too low, and undefined otherwise. */
export const passesOver = (block: PricedBlock, age: bigint | undefined, policy: WorkPolicy): PassedOver | undefined => {
  const pays = leafPay(block, age, policy)
  // A header may state any prover gas.
  const asked = policy.reservationPrice * block.proverGas
  return pays < asked ? { number: block.number, pays, asked: cappedWei(asked) } : undefined
}
