/**
 * Finds out whether a reverted transaction ran out of gas. Its receipt does not show that: since Amsterdam, a reverted
 * call gets back the gas for the storage that it had created, so it may show only 70 % of its limit as used.
 */
import { Effect, Result } from "effect"
import type { Address, Hex, PublicClient } from "viem"
import { describeRevert } from "../Calls.ts"
import { rpcErrorReason } from "../Providers.ts"
import { halted } from "../providers/ErrorPatterns.ts"
import { type CallFees, fetchCallFees } from "./PricedCall.ts"

export interface RevertedCall {
  readonly account: Address
  readonly to?: Address | null | undefined
  readonly data?: Hex | undefined
  readonly value?: bigint | undefined
  /** The limit with which it has reverted. */
  readonly gas: bigint
}

/** Whether a call failed in the EVM, and not because of the provider. */
const isExecutionFailure = (error: unknown): boolean =>
  describeRevert(error) !== undefined || halted.test(rpcErrorReason(error) ?? "")

type CallCheck = (client: PublicClient, call: RevertedCall) => Effect.Effect<boolean>

type GasSettings = CallFees & { readonly gas?: bigint }

/**
 * True if the call still fails with its limit, and succeeds with more gas. False also if the provider cannot tell.
 *
 * The call is tried without fees, because the account may no longer afford them, and then with fees (`PricedCall.ts`).
 */
export const ranOutOfGas: CallCheck = Effect.fnUntraced(function*(client, { gas, ...call }) {
  const attempt = (terms: GasSettings) => {
    return Effect.result(
      Effect.tryPromise({ try: () => client.call({ ...call, ...terms }), catch: isExecutionFailure })
    )
  }
  const needsMoreGas = Effect.fnUntraced(function*(scarce: GasSettings, ample: GasSettings) {
    const limited = yield* attempt(scarce)
    return Result.isFailure(limited) && limited.failure && Result.isSuccess(yield* attempt(ample))
  })
  if (yield* needsMoreGas({ gas }, {})) return true

  const fees = yield* Effect.result(Effect.tryPromise(() => fetchCallFees(client)))
  if (Result.isFailure(fees)) return false
  return yield* needsMoreGas({ gas, ...fees.success }, { gas: gas * 5n / 4n, ...fees.success })
})
