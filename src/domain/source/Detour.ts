/**
 * Finds a checkpoint that a quorum can still sign, after a chain has dropped batches that were signed.
 *
 * It is not enough that each validator skips the numbers that it has signed itself. If two of four have
 * signed the dropped batch 10, they would offer 11 and the others 10, and neither has a quorum. So all
 * four skip 10. While a quorum can sign a number, no validator can make the others skip it.
 */
import type { CheckpointId } from "../Hash.ts"
import { quorumOf, type ValidatorKey } from "../QuorumCertificate.ts"
import { type Offer, offeredNumbers, type Pace } from "./OfferedCheckpoints.ts"

/** The numbers that some validator has taken, and for which too few working validators are left. */
export const blockedNumbers = (
  keys: ReadonlyArray<ValidatorKey>,
  head: CheckpointId,
  offers: ReadonlyArray<Offer>
): ReadonlySet<number> => {
  const heard = offers.filter((offer) => keys.includes(offer.publicKey) && offer.head === head)
  const working = heard.filter(({ trouble }) => trouble === undefined)
    .map(({ publicKey, taken }) => ({ publicKey, taken: new Set(taken) }))
  // Offers have no signature, so one that names another validator's key must not displace that validator's own.
  const freeKeys = (number: number) => working.flatMap(({ publicKey, taken }) => taken.has(number) ? [] : [publicKey])
  const isBlocked = (number: number) => new Set(freeKeys(number)).size < quorumOf(keys.length)
  return new Set(heard.flatMap(({ taken = [] }) => taken).filter(isBlocked))
}

/**
 * The number of the next checkpoint if the usual one is blocked, and otherwise undefined. It is the next free number.
 * If no update reaches that far, a free number before it comes first. With an interval and updates of 10 batches, the
 * checkpoints around a blocked 10 are 9, 11 and 20.
 */
export const detourAfter = (pace: Pace, head: number, blocked: ReadonlySet<number>): number | undefined => {
  const usual = offeredNumbers(pace, head)[0]!
  if (!blocked.has(usual)) return undefined
  let above = usual
  let below = usual
  while (blocked.has(above)) above++
  while (blocked.has(below)) below--
  return above - head > pace.maxBlocks && below > head ? below : above
}
