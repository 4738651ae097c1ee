/**
 * Reads the L1 gas price for quotes (FM-5).
 */
import { Effect, type Option } from "effect"
import { createPublicClient, fallback, http } from "viem"

/** Wei per gas, cached for five seconds. None if L1 does not answer quickly, because quotes must not wait for it. */
export const makeL1GasPrice = (url: string | ReadonlyArray<string>): Effect.Effect<Effect.Effect<Option.Option<bigint>>> => {
  const providers = [url].flat().map((one) => http(one, { retryCount: 0, timeout: 2_000 }))
  const client = createPublicClient({ transport: fallback(providers, { retryCount: 0 }), cacheTime: 0 })
  return Effect.cachedWithTTL(Effect.option(Effect.tryPromise(() => client.getGasPrice())), "5 seconds")
}
