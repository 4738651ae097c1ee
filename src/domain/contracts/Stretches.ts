/**
 * Stretches: consecutive blocks of one prover, which the vault pays as one pot (RW-14).
 *
 * Only led runs have them. In an open race, honest provers share the blocks of an update, so the saving would go to a
 * prover that withholds its proofs.
 */
import type { Address } from "../Hash.ts"
import type { Leaf } from "../Proof.ts"
import { hasFund, rulesOf, topUpDue, type WithMarket } from "./MarketRules.ts"

/** Whether the vault pays each stretch as one pot. That needs led runs, a settlement fund and the fourth vault. */
export const joinsLeaves = (parameters: WithMarket): boolean => {
  const { leadTime, vaultRevision } = rulesOf(parameters)
  return hasFund(parameters) && Boolean(leadTime) && vaultRevision === undefined
}

/** Blocks that are paid as one pot, with the sums of their amounts. */
export interface Stretch {
  /** The index of its first block among those of the update. */
  readonly start: number
  readonly blocks: number
  readonly prover: Address
  readonly proverFees: bigint
  readonly proverGas: bigint
  /** What the blocks lack of `minPot`, each by itself (RW-11). */
  readonly shortfall: bigint
}

/** Returns the pots of an update's new blocks. Unless the vault joins leaves, each block has its own. */
export const stretchesOf = (
  parameters: WithMarket,
  leaves: ReadonlyArray<Pick<Leaf, "prover" | "proverFees" | "proverGas">>
): ReadonlyArray<Stretch> => {
  const isJoined = joinsLeaves(parameters)
  const stretches: Array<Stretch> = []
  for (const [start, { prover, proverFees, proverGas }] of leaves.entries()) {
    const shortfall = topUpDue(rulesOf(parameters), proverFees)
    const before = isJoined && stretches.at(-1)?.prover === prover ? stretches.pop() : undefined
    stretches.push({
      start: before?.start ?? start,
      blocks: (before?.blocks ?? 0) + 1,
      prover,
      proverFees: (before?.proverFees ?? 0n) + proverFees,
      proverGas: (before?.proverGas ?? 0n) + proverGas,
      shortfall: (before?.shortfall ?? 0n) + shortfall
    })
  }
  return stretches
}

/** The gas that the fund refunds for stretches. `Refunds.sol` says why padding an update earns nothing. */
const refunded = { stretch: 8_432n, listing: 2_145n, secondProver: 1_500n } as const

/**
 * Returns the gas that the fund refunds for the stretches of an update, beside `refundGas`, which includes the first.
 *
 * @param opensRedundancy whether a prover may prove the update again. L1 then lists the stretches in an event (RW-4)
 */
export const stretchesGas = (parameters: WithMarket, stretches: number, opensRedundancy: boolean = true): bigint => {
  if (!joinsLeaves(parameters) || stretches <= 1) return 0n
  const each = refunded.stretch + (opensRedundancy ? refunded.listing : 0n)
  return refunded.secondProver + each * BigInt(stretches - 1)
}
