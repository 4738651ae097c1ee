/**
 * Tells whether this node's proof for L1 fits into a turn (ST-6).
 */
import { Effect } from "effect"
import { turnWarning } from "../../domain/ProofTimes.ts"
import { readProofTimes } from "../../proofs/KeyFolder.ts"
import { keyFolders, type NodeConfig } from "../node/NodeConfig.ts"
import type { Check } from "./Check.ts"

/** Returns no check if it fits. */
export const turnChecks = Effect.fnUntraced(
  function*({ proving, rollup }: NodeConfig): Effect.fn.Return<ReadonlyArray<Check>> {
    const stated = yield* Effect.forEach(keyFolders(proving), readProofTimes)
    return stated.flatMap((times) => turnWarning(times, rollup.parameters) ?? []).map(({ cure, problem }) => ({
      subject: "the length of a turn",
      look: Effect.undefined,
      caution: Effect.succeed({ problem, cure: `Tell the rollup's team. ${cure}.` })
    }))
  }
)
