/**
 * Checks whether the rollup's checkpoints come slowly enough for L1 to register them. A prover is paid only for blocks
 * with a checkpoint on L1.
 */
import { Effect, type FileSystem } from "effect"
import { paceWarning } from "../../domain/CheckpointPace.ts"
import { readJoinFile } from "../../chains/JoinFile.ts"
import { isDevelopmentChain } from "../../proofs/keys/DevelopmentKeys.ts"
import type { NodeConfig } from "../node/NodeConfig.ts"
import type { Check } from "./Check.ts"

/**
 * Returns a check that warns if checkpoints come too fast, or none if they do not. A development chain gets only a
 * remark.
 */
export const paceChecks = Effect.fnUntraced(function*(
  { join: path, rollup }: Pick<NodeConfig, "join" | "rollup">,
  chainId: number
): Effect.fn.Return<ReadonlyArray<Check>, never, FileSystem.FileSystem> {
  const join = path === undefined ? undefined : yield* Effect.orElseSucceed(readJoinFile(path), () => undefined)
  const warning = paceWarning({
    ...rollup,
    skipsUpTo: join?.source === undefined ? undefined : join.settling.maxBlocks
  })
  if (warning === undefined) return []
  const finding = isDevelopmentChain(chainId)
    ? { remark: Effect.succeed(warning.problem) }
    : { caution: Effect.succeed({ ...warning, cure: `Tell the rollup's team. ${warning.cure}.` }) }
  return [{ subject: "the pace of checkpoints", look: Effect.undefined, ...finding }]
})
