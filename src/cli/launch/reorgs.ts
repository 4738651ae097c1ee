/**
 * Detects that a reorg has dropped a payment, without reading logs. The command stores a block at which the payment was
 * visible, and checks that this block is still canonical.
 */
import { Effect, Schema } from "effect"
import type { PublicClient } from "viem"

export const Anchor = Schema.Struct({ number: Schema.Int, hash: Schema.String })
export type Anchor = typeof Anchor.Type

/** Fetches the number and hash of L1's latest block, by which a later reorg can be detected. */
export const newestAnchor = async (client: PublicClient): Promise<Anchor> => {
  const { hash, number } = await client.getBlock()
  return { number: Number(number), hash }
}

/**
 * Whether the block is on L1's canonical chain. Rejects if the provider has no block of that number, because a syncing
 * provider proves nothing.
 */
export const isCanonical = async (client: PublicClient, { hash, number }: Anchor): Promise<boolean> =>
  (await client.getBlock({ blockNumber: BigInt(number) })).hash === hash

/** The poll intervals, in milliseconds. They grow, because reorgs come early. */
const pauses = { first: 2_000, growth: 1.15, longest: 600_000 }

/** Polls until `isLost` is true. A failed check is repeated, because the running programs report an outage. */
export const awaitLoss = Effect.fnUntraced(function*<R>(
  isLost: Effect.Effect<boolean, unknown, R>
): Effect.fn.Return<void, never, R> {
  for (let pause = pauses.first;; pause = Math.min(pause * pauses.growth, pauses.longest)) {
    yield* Effect.sleep(pause)
    if (yield* Effect.orElseSucceed(isLost, () => false)) return
  }
})
