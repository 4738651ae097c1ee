/**
 * Led runs (ST-12): the pure `LedRuns`, which explains the rule. Times are L1's, in seconds.
 */
import { max } from "effect/BigInt"
import type { Address } from "../Hash.ts"
import { assigneeOf, type Assignment } from "./Assignment.ts"
import { rulesOf } from "./MarketRules.ts"
import type { ProtocolParameters } from "./ProtocolParameters.ts"

/** The leader of a block's run of `size` blocks. Undefined if no prover is registered. */
export const leaderOf = ({ among, order }: Assignment, size: number, block: number): Address | undefined =>
  assigneeOf({ order, among: among === 0 ? order.length : among }, Math.floor((block - 1) / size))

export interface LeadFacts {
  /** The number of the proven tip, and the time of the last update. */
  readonly tip: number
  readonly updatedAt: bigint
  /** When L1 registered the first checkpoint beyond the tip, or when the state update took office, if that is later. */
  readonly since: bigint
  /** The registered provers, and their number at the last update. */
  readonly assignment: Assignment
  /** Whether provers take turns (ST-6). */
  readonly inFallback: boolean
}

/** The limits of the next update. */
export interface Lead {
  readonly leader: Address
  /** The last block of the run. No update may end beyond it. */
  readonly lastBlock: number
  /** From this time on, any account may send the update. */
  readonly endsAt: bigint
}

/** In a backlog, each leader still gets `leadTime` divided by this number. */
const backlogDivisor = 8n

/** The lead of the run after the tip. Undefined if any account may settle any blocks. */
export const leadAt = (
  parameters: Pick<ProtocolParameters, "idleFallback" | "market">,
  { assignment, inFallback, since, tip, updatedAt }: LeadFacts,
  now: bigint
): Lead | undefined => {
  const { leadTime = 0, updateBlocks: size } = rulesOf(parameters)
  if (leadTime === 0 || inFallback || now >= since + BigInt(parameters.idleFallback)) return undefined
  const leader = leaderOf(assignment, size, tip + 1)
  if (leader === undefined) return undefined
  const settled = tip % size
  const earliestEnd = settled === 0 ? updatedAt + BigInt(leadTime) / backlogDivisor : 0n
  return { leader, lastBlock: tip - settled + size, endsAt: max(since + BigInt(leadTime), earliestEnd) }
}
