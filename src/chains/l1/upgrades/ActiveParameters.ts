/**
 * Follows the parameters across an upgrade (ST-10). A node keeps running with the `join.json` that it has, and a
 * successor may have other deadlines, bonuses and refunds than that file says.
 */
import { Array, Effect } from "effect"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { presentRevision } from "../../../domain/contracts/Revision.ts"
import type { Address } from "../../../domain/Hash.ts"
import type { L1, L1Unavailable } from "../L1.ts"
import type { RewardedTransaction, RollupState } from "../RollupState.ts"

type Port = Pick<L1["Service"], "deployedParameters" | "revision">
type Office = Pick<RollupState, "predecessors" | "successor">

/**
 * Whether the configured parameters are certain to be the active ones. While a successor is scheduled, the file may
 * already be the successor's. And no file says whether led runs are booked, or still rotate (ST-12).
 */
const isAsConfigured = ({ predecessors, successor }: Office, { market }: ProtocolParameters): boolean =>
  predecessors === 0 && successor === null && !market?.leadTime

/** Fetches the parameters of the active `StateUpdate` contract, unless the configured ones are certain. */
export const fetchActiveParameters = (
  { deployedParameters }: Port,
  office: Office,
  configured: ProtocolParameters
): Effect.Effect<ProtocolParameters, L1Unavailable> =>
  isAsConfigured(office, configured) || deployedParameters === undefined
    ? Effect.succeed(configured)
    : deployedParameters(configured)

/** Fetches the active parameters, and returns the configured ones if the provider fails. */
export const activeParametersOrConfigured = (
  l1: Port,
  office: Office,
  configured: ProtocolParameters
): Effect.Effect<ProtocolParameters> =>
  Effect.orElseSucceed(fetchActiveParameters(l1, office, configured), () => configured)

/** Fetches the revision of a `StateUpdate` contract. `which` is its address, or the number of its predecessors. */
export const fetchRevision = ({ revision }: Port, which: Address | number): Effect.Effect<number, L1Unavailable> => {
  return revision?.(which) ?? Effect.succeed(presentRevision)
}

/** The parameters and the revision under which a transaction was rewarded. */
export interface PayingRules {
  readonly parameters: ProtocolParameters
  readonly revision: number
}

/**
 * Fetches the rules of the `StateUpdate` contract that rewarded a transaction. They may differ from both the configured
 * and the active ones. For a transaction that an earlier release has stored, the contract is unknown, so the rules of
 * all are returned.
 */
export const fetchPayingRules = (
  l1: Port,
  office: Office,
  configured: ProtocolParameters,
  { update }: RewardedTransaction
): Effect.Effect<Array.NonEmptyReadonlyArray<PayingRules>, L1Unavailable> => {
  const { deployedParameters } = l1
  const isConfigured = update === null || deployedParameters === undefined || isAsConfigured(office, configured)
  const rulesAt = (place: number): Effect.Effect<PayingRules, L1Unavailable> => {
    const parameters = isConfigured ? Effect.succeed(configured) : deployedParameters(configured, place)
    return Effect.all({ parameters, revision: fetchRevision(l1, place) })
  }
  const place = update === null ? office.predecessors : update.predecessors
  return Effect.forEach(place === undefined ? Array.range(0, office.predecessors) : Array.of(place), rulesAt)
}
