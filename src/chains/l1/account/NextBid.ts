/**
 * Chooses the next fees of a sender that stores nothing, and so may not know what is pending with its nonce (ND-3).
 * Pure.
 *
 * A mempool takes a replacement only if both of its fees are higher, and does not say which one was too low. So after a
 * refusal, each fee rises until it meets its own limit, and the other one continues alone. Example: a cap of 5 gwei
 * with a tip of 1 is pending, and the market asks for 18 and 0.05. The cap stops below its limit of 100 after 14 steps,
 * and the tip wins after 27.
 */
import { Result } from "effect"
import { max, min } from "effect/BigInt"
import type { Bid, Candidate, Funds, NoBid, SenderLimits } from "../../../domain/outbox/Bid.ts"
import { bidFor, marketWithin, savesLastRaises, widestBid } from "../../../domain/outbox/Bid.ts"
import { type Fees, bumpFee, stopLoss } from "../../../domain/outbox/GasPolicy.ts"

/** The fees of the newest transaction that was sent with a nonce, and whether the mempool accepted it. */
export interface LastOffer {
  readonly fees: Fees
  /** False if L1 keeps another transaction with the nonce, because these fees are too low to replace it. */
  readonly isTaken: boolean
}

/** How a transaction's fees are chosen. A `Final` one will never be cancelled. */
export type Purpose =
  | { readonly _tag: "Final" }
  /** It may have to be cancelled, so it leaves room for one more raise if L1's price allows that. */
  | { readonly _tag: "Revocable" }
  /** It is worth sending below L1's price, because it keeps the other transaction out when that price falls. */
  | { readonly _tag: "Cancellation"; readonly outbids: Fees | undefined }

/** The highest fees that limits, budget and balance allow do not replace the pending transaction. */
export interface Outbid {
  readonly _tag: "Outbid"
  readonly fees: Fees
}

export type NextBid = Result.Result<Bid, NoBid | Outbid>

const noFees: Fees = { maxFeePerGas: 0n, maxPriorityFeePerGas: 0n }

/** Returns the highest fees from which one more fee bump stays within the given ones. */
const oneRaiseBelow = ({ maxFeePerGas, maxPriorityFeePerGas }: Fees): Fees => ({
  maxFeePerGas: maxFeePerGas * 8n / 9n,
  maxPriorityFeePerGas: maxPriorityFeePerGas * 8n / 9n
})

/** The fees to try after a refusal, best first. The later ones need less of the budget and the balance. */
const stepsAbove = (refused: Fees, usual: Fees, ceiling: Fees): ReadonlyArray<Fees> => {
  const step = (fee: keyof Fees, least: bigint): bigint => {
    return max(refused[fee], min(max(bumpFee(refused[fee]), least), ceiling[fee]))
  }
  const tip = step("maxPriorityFeePerGas", usual.maxPriorityFeePerGas)
  return [step("maxFeePerGas", usual.maxFeePerGas), step("maxFeePerGas", 0n), refused.maxFeePerGas]
    .map((cap): Fees => ({ maxFeePerGas: cap, maxPriorityFeePerGas: min(tip, cap) }))
    .filter((fees) => {
      return fees.maxFeePerGas > refused.maxFeePerGas || fees.maxPriorityFeePerGas > refused.maxPriorityFeePerGas
    })
}

/** Returns the first affordable fee bump above rejected fees, or why there is none. */
const bumpAboveRejected = (
  limits: SenderLimits,
  funds: Funds,
  candidate: Candidate,
  refused: Fees,
  ceilings: ReadonlyArray<Fees>
): NextBid => {
  const { baseFee, priorityFee } = marketWithin(limits, funds.market)
  const usual: Fees = { maxFeePerGas: 2n * baseFee + priorityFee, maxPriorityFeePerGas: priorityFee }
  const bids = ceilings
    .flatMap((ceiling) => stepsAbove(refused, usual, ceiling))
    .map((fees) => widestBid(limits, funds, candidate, fees))
  return bids.find(Result.isSuccess) ?? bids.at(-1) ?? Result.fail({ _tag: "Outbid", fees: refused })
}

/**
 * Returns the gas limit and fees of the next attempt, or the limit that prevents one.
 *
 * @param last the newest offer that a mempool has judged by its fees
 */
export const nextBid = (
  limits: SenderLimits,
  funds: Funds,
  candidate: Candidate,
  purpose: Purpose,
  last?: LastOffer
): NextBid => {
  if (purpose._tag === "Cancellation" && last?.isTaken !== true) {
    const usual = last === undefined && purpose.outbids === undefined ? bidFor(limits, funds, candidate) : undefined
    if (usual !== undefined && Result.isSuccess(usual)) return usual
    return bumpAboveRejected(limits, funds, candidate, last?.fees ?? purpose.outbids ?? noFees, [limits])
  }
  const roomy = oneRaiseBelow(limits)
  if (last?.isTaken === false) {
    const higher = (): NextBid => bumpAboveRejected(limits, funds, candidate, last.fees, [roomy, limits])
    return Result.flatMap(bidFor(limits, funds, candidate), higher)
  }
  const saved = last && savesLastRaises(limits, funds.market, last.fees)
  if (saved !== undefined) return Result.fail(saved)
  const bidUpTo = ({ maxFeePerGas }: Fees): NextBid => {
    return bidFor(limits, funds, { ...candidate, bound: stopLoss(maxFeePerGas) }, last?.fees)
  }
  return purpose._tag === "Revocable" ? Result.orElse(bidUpTo(roomy), () => bidUpTo(limits)) : bidUpTo(limits)
}
