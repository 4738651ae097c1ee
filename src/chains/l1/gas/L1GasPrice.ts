/**
 * Reads the L1 gas price for quotes (FM-5).
 */
import { Effect, type Option } from "effect"
import type { L1Client } from "../L1Client.ts"

/**
 * Creates a reader of L1's gas price in wei, cached for a slot. It returns none if the provider does not answer within
 * 5 seconds, because quotes must not wait.
 */
export const makeL1GasPrice = (
  { client }: L1Client["Service"]
): Effect.Effect<Effect.Effect<Option.Option<bigint>>> => {
  const price = Effect.tryPromise(() => client.getGasPrice()).pipe(Effect.timeout("5 seconds"), Effect.option)
  return Effect.cachedWithTTL(price, "12 seconds")
}
