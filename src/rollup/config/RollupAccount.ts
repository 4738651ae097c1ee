/**
 * The account that pays for a rollup's deployment, its checkpoints and its prover fees.
 */
import { Effect } from "effect"
import type { LocalAccount, PrivateKeyAccount } from "viem/accounts"
import { budgetInFile } from "../../chains/l1/account/GasBudget.ts"
import { openSigner } from "../../chains/l1/account/Signer.ts"
import type { RollupFile } from "./RollupFile.ts"

/** Always rejects, in the place of the signing methods that a remote signer lacks. */
const needsKey = (): Promise<never> =>
  Promise.reject(
    new Error("a remote signer signs no bare hash and no authorization: name `l1.keyFile` instead of `l1.signer`")
  )

/** Gives an account the type `PrivateKeyAccount`, which programs expect, also if a remote signer has its key. */
const asKeyAccount = (account: LocalAccount): PrivateKeyAccount =>
  ({
    ...account,
    sign: account.sign ?? needsKey,
    signAuthorization: account.signAuthorization ?? needsKey
  }) as PrivateKeyAccount

/**
 * Opens the account of a rollup's configuration, with its limits.
 *
 * @param at returns the path of a file beside the configuration
 * @param inData returns the path of a file that the program writes
 */
export const openRollupAccount = Effect.fnUntraced(function*(
  { l1 }: RollupFile,
  at: (name: string) => string,
  inData: (name: string) => string = at
) {
  const {
    dailyBudget,
    keyFile,
    maxFeePerGas,
    maxPriorityFeePerGas,
    minPriorityFeePerGas,
    passwordFile,
    replaceAfter,
    signer
  } = l1
  const { account } = yield* openSigner({
    keyFile: keyFile && at(keyFile),
    passwordFile: passwordFile && at(passwordFile),
    signer
  })
  const budget = dailyBudget === undefined ? undefined : yield* budgetInFile(dailyBudget, inData("l1-spendings.json"))
  return {
    account: asKeyAccount(account),
    budget,
    maxFeePerGas,
    maxPriorityFeePerGas,
    minPriorityFeePerGas,
    replaceAfter
  }
})
