/**
 * Computes a block's pot and splits it (RW-1, RW-2, RW-3, RW-6). The same integers as in the reward vault on L1.
 */
import { Schema } from "effect"
import { type Wei, Wei as WeiSchema } from "../Amount.ts"

const BasisPoints = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 10_000 }))

/** Shares of a pot in basis points (RW-2). */
export class RewardShares extends Schema.Class<RewardShares>("lignum/RewardShares")(
  Schema.Struct({
    leaf: BasisPoints,
    merge: BasisPoints,
    submission: BasisPoints,
    redundancy: BasisPoints,
    reserve: BasisPoints
  }).check(
    Schema.makeFilter((shares) =>
      shares.leaf + shares.merge + shares.submission + shares.redundancy + shares.reserve === 10_000 ||
      "shares that sum to 10,000 basis points"
    )
  )
) {}

/** The protocol's default split. */
export const defaultShares = new RewardShares({
  leaf: 6000,
  merge: 1500,
  submission: 1000,
  redundancy: 1000,
  reserve: 500
})

/** The kinds of credit, in the order of the vault's `Kind` (RW-7). */
export const creditKinds = ["leaf", "merge", "submission", "redundancy", "bonus", "bounty", "refund"] as const
export type CreditKind = typeof creditKinds[number]

/** The vault's reserves, in the order of its `Reserve`. */
export const reserves = ["redundancy", "protocol", "settlement"] as const
export type Reserve = typeof reserves[number]

/** A pot, divided. The parts sum to the pot; what division leaves over goes to the reserve (RW-5). */
export interface PotSplit {
  readonly leaf: Wei
  /** The leaf prover's part of the age bonus (RW-6). */
  readonly bonus: Wei
  readonly merge: Wei
  readonly submission: Wei
  readonly redundancy: Wei
  readonly reserve: Wei
}

/** A pot's payment for its block's part of the submission: some gas at L1's base fee, up to half of the pot (RW-10). */
export const submissionCover = (submissionGas: number, baseFee: bigint, pot: bigint): bigint => {
  const cost = BigInt(submissionGas) * baseFee
  return cost < pot / 2n ? cost : pot / 2n
}

/**
 * Divides one block's pot.
 *
 * @param fees what the pot holds of the block's prover fees
 * @param mergeWork whether the proof system has merge work; where it has none, that share goes to the leaf (RW-2)
 * @param bonus what the protocol reserve adds (RW-6); all shares are of the sum, and the leaf's is told apart
 * @param cover what the submission gets before the pot is divided (RW-10)
 */
export const splitPot = (
  fees: Wei,
  shares: RewardShares,
  mergeWork: boolean,
  bonus: Wei = WeiSchema.make(0n),
  cover = 0n
): PotSplit => {
  const pot = fees + bonus - cover
  const part = (basisPoints: number, of: bigint = pot) => (of * BigInt(basisPoints)) / 10_000n
  const work = mergeWork ? shares.leaf : shares.leaf + shares.merge
  const leaf = part(work)
  const withoutBonus = fees > cover ? part(work, fees - cover) : 0n
  const merge = mergeWork ? part(shares.merge) : 0n
  const submission = part(shares.submission)
  const redundancy = part(shares.redundancy)
  return {
    leaf: WeiSchema.make(withoutBonus),
    bonus: WeiSchema.make(leaf - withoutBonus),
    merge: WeiSchema.make(merge),
    submission: WeiSchema.make(submission + cover),
    redundancy: WeiSchema.make(redundancy),
    reserve: WeiSchema.make(pot - leaf - merge - submission - redundancy)
  }
}

/** The facts behind an age bonus (RW-6): durations in seconds, the cap in wei per block. */
export interface BonusRule {
  readonly targetLag: number
  readonly bonusRamp: number
  readonly bonusCap: Wei
}

/**
 * The bonus, in wei, of a block whose first checkpoint was registered so many seconds ago; the reserve may hold less
 * (RW-6).
 */
export const ageBonus = (rule: BonusRule, age: bigint): bigint => {
  const late = age - BigInt(rule.targetLag)
  const ramp = BigInt(rule.bonusRamp)
  return late <= 0n ? 0n : (rule.bonusCap * (late < ramp ? late : ramp)) / ramp
}
