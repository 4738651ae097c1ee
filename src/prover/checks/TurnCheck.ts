/**
 * Checks whether this node's final proof fits into a turn (ST-6).
 */
import { Effect } from "effect"
import { turnWarning } from "../../domain/ProofTimes.ts"
import { readProofTimes } from "../../proofs/KeyFolder.ts"
import { keyFolders, type NodeConfig } from "../node/NodeConfig.ts"
import type { Check } from "./Check.ts"

/** Returns a warning for each proving-key folder whose final proof takes too long for a turn. */
export const turnChecks = Effect.fnUntraced(
  function*({ data, proving, rollup }: NodeConfig): Effect.fn.Return<ReadonlyArray<Check>> {
    const stated = yield* Effect.forEach(keyFolders(proving), (folder) => readProofTimes(folder, data))
    return stated.flatMap((times) => turnWarning(times, rollup.parameters) ?? []).map(({ cure, problem }) => ({
      subject: "the length of a turn",
      look: Effect.undefined,
      caution: Effect.succeed({ problem, cure: `Tell the rollup's team. ${cure}.` })
    }))
  }
)
