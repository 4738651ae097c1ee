/**
 * Asks L1 whether a reverted transaction ran out of gas. Its receipt does not tell that: since Amsterdam, a reverted
 * call gets back the gas for the storage that it had created, so it may show only 70 % of its limit as used.
 */
import { Effect, Result } from "effect"
import type { Address, Hex, PublicClient } from "viem"
import { revertOf } from "../Calls.ts"
import { answerIn } from "../Providers.ts"
import { halted } from "../providers/ErrorWords.ts"

export interface RevertedCall {
  readonly account: Address
  readonly to?: Address | null | undefined
  readonly data?: Hex | undefined
  readonly value?: bigint | undefined
  /** The limit with which it has reverted. */
  readonly gas: bigint
}

const isRefusal = (error: unknown): boolean => revertOf(error) !== undefined || halted.test(answerIn(error) ?? "")

type Question = (client: PublicClient, call: RevertedCall) => Effect.Effect<boolean>

/** True if the call still fails with its limit, and succeeds without it. False also if the provider cannot tell. */
export const ranOutOfGas: Question = Effect.fnUntraced(function*(client, { gas, ...call }) {
  const attempt = (limit: { readonly gas?: bigint }) => {
    return Effect.result(Effect.tryPromise({ try: () => client.call({ ...call, ...limit }), catch: isRefusal }))
  }
  const limited = yield* attempt({ gas })
  return Result.isFailure(limited) && limited.failure && Result.isSuccess(yield* attempt({}))
})
