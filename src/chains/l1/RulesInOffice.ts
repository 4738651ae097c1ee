/**
 * Follows the market's rules across an upgrade (ST-10). A node keeps running with the `join.json` that it has, and a
 * successor may refund other gas than that file says.
 */
import { Effect } from "effect"
import { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import type { L1 } from "./L1.ts"
import type { RollupState } from "./RollupState.ts"

/** The configured parameters, with the market's rules of the successor in office, as far as L1 answers. */
export const parametersInOffice = (
  { deployedRules }: Pick<L1["Service"], "deployedRules">,
  { predecessors }: Pick<RollupState, "predecessors">,
  configured: ProtocolParameters
): Effect.Effect<ProtocolParameters> =>
  predecessors === 0 || deployedRules === undefined || configured.market === undefined
    ? Effect.succeed(configured)
    : Effect.match(deployedRules, {
      onSuccess: (market) => new ProtocolParameters({ ...configured, market }),
      onFailure: () => configured
    })
