/**
 * Limits how long a node holds its updates back for a higher price (FM-7). Times are L1's, in seconds.
 *
 * A node does not hold in its own turn, near a checkpoint revert, or if no raise is possible. A hold ends when a
 * checkpoint has waited for two fifths of `idleFallback`. The node then settles normally for the same length of time,
 * or longer if the hold brought no raise.
 */
import { rulesOf } from "../contracts/MarketRules.ts"
import type { ProtocolParameters } from "../contracts/ProtocolParameters.ts"

export type RaiseHold =
  /** `from` is the multiplier at the start, in millionths. */
  | { readonly _tag: "Holding"; readonly from: bigint }
  /** The last hold has reached its limit. The node settles, whatever the price. */
  | { readonly _tag: "Resting"; readonly until: bigint }

export interface HoldFacts {
  readonly now: bigint
  /** When L1 registered the oldest open checkpoint. */
  readonly waitingSince: bigint
  /** The present multiplier if the node wants it raised, in millionths. */
  readonly wantsRaiseOf: bigint | undefined
}

/** The longest time for which a checkpoint waits because of a hold. It ends well before turns begin. */
export const longestHold = ({ idleFallback }: ProtocolParameters): bigint => 2n * BigInt(idleFallback) / 5n

/** The factor by which the pause after a hold is longer if it brought no raise. Other provers evidently do not vote. */
const restAfterFailure = 6n

/** The state of the hold at a time when the node could send an update. Undefined if it neither holds nor rests. */
export const nextHold = (
  before: RaiseHold | undefined,
  { now, waitingSince, wantsRaiseOf }: HoldFacts,
  parameters: ProtocolParameters
): RaiseHold | undefined => {
  if (before?._tag === "Resting" && now < before.until) return before
  const longest = longestHold(parameters)
  if (wantsRaiseOf === undefined || rulesOf(parameters).signalIdle >= longest) return undefined
  const holding = before?._tag === "Holding" ? before : undefined
  if (now - waitingSince < longest) return holding ?? { _tag: "Holding", from: wantsRaiseOf }
  // The backlog has another cause, such as an outage. The node clears it first.
  if (holding === undefined) return undefined
  return { _tag: "Resting", until: now + (wantsRaiseOf > holding.from ? longest : restAfterFailure * longest) }
}

/** The time in which a hold brings the next raise, if enough provers flag. */
export const raiseTime = (parameters: ProtocolParameters): number =>
  rulesOf(parameters).signalIdle + 3 * parameters.signalEpoch
