/**
 * Notices that a reorg has dropped a payment, without reading logs: the command remembers a block in which L1 showed
 * the payment, and asks whether L1 still has that block.
 */
import { Effect, Schema } from "effect"
import type { PublicClient } from "viem"

export const Anchor = Schema.Struct({ number: Schema.Int, hash: Schema.String })
export type Anchor = typeof Anchor.Type

export const newestAnchor = async (client: PublicClient): Promise<Anchor> => {
  const { hash, number } = await client.getBlock()
  return { number: Number(number), hash }
}

/** Rejects if the provider lacks a block of that number, because a provider that is syncing proves nothing. */
export const isCanonical = async (client: PublicClient, { hash, number }: Anchor): Promise<boolean> =>
  (await client.getBlock({ blockNumber: BigInt(number) })).hash === hash

/** In milliseconds. Reorgs come early, so the pauses grow. */
const pauses = { first: 2_000, growth: 1.15, longest: 600_000 }

/** Ends once a check finds a payment lost. A check that fails is repeated, because the programs report an outage. */
export const awaitLoss = Effect.fnUntraced(function*<R>(
  isLost: Effect.Effect<boolean, unknown, R>
): Effect.fn.Return<void, never, R> {
  for (let pause = pauses.first;; pause = Math.min(pause * pauses.growth, pauses.longest)) {
    yield* Effect.sleep(pause)
    if (yield* Effect.orElseSucceed(isLost, () => false)) return
  }
})
