/**
 * The warnings of `configure` about a proving-key folder that is for development only.
 */
import { Effect } from "effect"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { mockCure, mockDanger } from "../../domain/MockProofs.ts"
import { holdsMock } from "../../proofs/command/VerifierFile.ts"
import { readKeyFolder } from "../../proofs/KeyFolder.ts"
import { unfitKeys } from "../../proofs/keys/DevelopmentKeys.ts"
import type { Step } from "../init/questions.ts"

/**
 * Whether a proving-key folder holds the mock. An unreadable verifier counts as no mock, because its code may be added
 * later.
 */
export const hasMock = (keys: string): Effect.Effect<boolean> => Effect.orElseSucceed(holdsMock(keys), () => false)

/**
 * Returns the warnings about a proving-key folder. They do not stop `configure`, because a team may use a mock only to
 * see a forecast.
 */
export const keyWarnings = Effect.fnUntraced(function*(
  folder: string,
  chainId: number,
  allowed: boolean
): Step<ReadonlyArray<string>> {
  const keys = yield* readKeyFolder(folder)
  if (isDevelopmentChain(chainId)) return []
  const isMock = yield* hasMock(folder)
  const option = "set `developmentKeys` in this file, as --development-keys does,"
  const unfit = unfitKeys({ ...keys, isMock }, { chainId, allowed, option })
  if (unfit !== undefined) return [`\`deploy\` will refuse the keys in ${folder}, because ${unfit}`]
  return isMock ? [`${mockDanger}. ${mockCure}`] : []
})
