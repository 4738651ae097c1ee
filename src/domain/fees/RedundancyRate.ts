/**
 * Estimates how many updates get a redundant proof (RW-4, RW-12). Amounts are in wei, and times in milliseconds.
 *
 * One update's redundancy shares seldom pay for a second proof. Unearned shares roll over once in each window, and the
 * next update takes them all. So at most one update in a window has a larger prize, and a holder proves it again once
 * that prize covers its costs. Over time, all shares are spent on such proofs.
 *
 * Example: a rollup has 6 updates an hour, each with shares of 0.0005 ETH. A redundant proof costs 0.006 ETH, and its
 * prize has grown by another 0.0015 on average. So 0.0005 / 0.0075, or 7 %, of the updates get one.
 */
export interface RedundancyTerms {
  /** The redundancy shares of one update. */
  readonly prize: bigint
  /** The gas of a redundant proof, and the work of proving all of its blocks again. */
  readonly gasCost: bigint
  readonly provingCost: bigint
  /** The part of an update's blocks that the holder proves again, from 0 to 1. L1 pays nothing for the others. */
  readonly provenPart: number
  readonly updateInterval: number
  readonly window: number
  readonly rollover: boolean
}

/** The part of all updates that get a redundant proof, from 0 to 1. */
export const redundancyRate = (terms: RedundancyTerms): number => {
  const { provenPart, rollover, updateInterval, window } = terms
  const prize = Number(terms.prize)
  if (prize === 0 || provenPart === 0) return 0
  const cost = Number(terms.gasCost) + provenPart * Number(terms.provingCost)
  if (provenPart * prize >= cost) return 1
  if (!rollover) return 0
  const updatesInWindow = Math.max(window / updateInterval, 1)
  // The prize grows in steps of a window's shares, so it overshoots the cost by half a step.
  const paid = cost + provenPart * prize * updatesInWindow / 2
  return Math.min(prize / paid, 1 / updatesInWindow)
}
