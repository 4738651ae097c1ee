/**
 * Reads the L1 gas price for quotes (FM-5).
 */
import { Effect, type Option } from "effect"
import type { L1Client } from "../L1Client.ts"

/** Wei per gas, cached for a slot. None if L1 does not answer quickly, because quotes must not wait for it. */
export const makeL1GasPrice = (
  { client }: L1Client["Service"]
): Effect.Effect<Effect.Effect<Option.Option<bigint>>> => {
  const price = Effect.tryPromise(() => client.getGasPrice()).pipe(Effect.timeout("5 seconds"), Effect.option)
  return Effect.cachedWithTTL(price, "12 seconds")
}
