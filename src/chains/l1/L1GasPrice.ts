/**
 * Reads the L1 gas price for quotes (FM-5).
 */
import { Effect, type Option } from "effect"
import { createPublicClient } from "viem"
import { type ProviderUrls, sharedTransport } from "./Providers.ts"

/** Wei per gas, cached for a slot. None if L1 does not answer quickly, because quotes must not wait for it. */
export const makeL1GasPrice = (urls: ProviderUrls, chainId: number): Effect.Effect<Effect.Effect<Option.Option<bigint>>> => {
  const client = createPublicClient({ transport: sharedTransport(urls, chainId), cacheTime: 0 })
  const price = Effect.tryPromise(() => client.getGasPrice()).pipe(Effect.timeout("5 seconds"), Effect.option)
  return Effect.cachedWithTTL(price, "12 seconds")
}
