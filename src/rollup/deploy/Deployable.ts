/**
 * A configured rollup, with the account that pays for its deployment.
 */
import { Effect } from "effect"
import { defaultConfirmations } from "../../chains/JoinFile.ts"
import type { Payer } from "../../chains/l1/account/Payer.ts"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import type { Whereabouts } from "../config/Circumstances.ts"
import { openRollupAccount } from "../config/RollupAccount.ts"
import type { DeployOptions } from "../creation/Deploy.ts"
import { readRollup } from "./ConfiguredRollup.ts"

/** Reads a configuration, and the deployer's key unless `opened` gives the account. */
export const readDeployable = Effect.fnUntraced(function*(path: string, where: Whereabouts = {}, opened?: Payer) {
  const rollup = yield* readRollup(path, where)
  const { chainId, confirmations = isDevelopmentChain(chainId) ? 1 : defaultConfirmations, url } = rollup.file.l1
  const options = {
    ...rollup.contracts,
    url,
    chainId,
    confirmations,
    ...opened ?? (yield* openRollupAccount(rollup.file, rollup.at))
  } satisfies DeployOptions
  return { ...rollup, node: where.node, options, path }
})
export type Deployable = Effect.Success<ReturnType<typeof readDeployable>>
