/**
 * The account that pays for a rollup's deployment, its checkpoints and its prover fees.
 */
import { Effect } from "effect"
import { budgetInFile } from "../chains/l1/account/GasBudget.ts"
import { openSigner } from "../chains/l1/account/Signer.ts"
import type { RollupFile } from "./RollupFile.ts"

/**
 * Opens the account of a rollup's configuration, with its limits.
 *
 * @param at returns the path of a file beside the configuration
 */
export const openRollupAccount = Effect.fnUntraced(function*({ l1 }: RollupFile, at: (name: string) => string) {
  const { dailyBudget, keyFile, maxFeePerGas, maxPriorityFeePerGas, minPriorityFeePerGas, passwordFile, replaceAfter, signer } = l1
  const { account } = yield* openSigner({ keyFile: keyFile && at(keyFile), passwordFile: passwordFile && at(passwordFile), signer })
  const budget = dailyBudget === undefined ? undefined : yield* budgetInFile(dailyBudget, at("l1-spendings.json"))
  return { account, budget, maxFeePerGas, maxPriorityFeePerGas, minPriorityFeePerGas, replaceAfter }
})
