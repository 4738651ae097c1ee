/**
 * Follows the parameters across an upgrade (ST-10). A node keeps running with the `join.json` that it has, and a
 * successor may have other deadlines, bonuses and refunds than that file says.
 */
import { Effect } from "effect"
import type { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import type { L1, L1Unavailable } from "./L1.ts"
import type { RollupState } from "./RollupState.ts"

type Port = Pick<L1["Service"], "deployedParameters">
type Office = Pick<RollupState, "predecessors" | "successor">

/**
 * The parameters of the state update in office. While a successor is named, the file may already be the successor's.
 * And no file says whether led runs are booked, or still rotate (ST-12).
 */
export const askParameters = (
  { deployedParameters }: Port,
  { predecessors, successor }: Office,
  configured: ProtocolParameters
): Effect.Effect<ProtocolParameters, L1Unavailable> =>
  (predecessors === 0 && successor === null && !configured.market?.leadTime) || deployedParameters === undefined
    ? Effect.succeed(configured)
    : deployedParameters(configured)

/** The same, as far as L1 answers. */
export const parametersInOffice = (l1: Port, office: Office, configured: ProtocolParameters): Effect.Effect<ProtocolParameters> =>
  Effect.orElseSucceed(askParameters(l1, office, configured), () => configured)
