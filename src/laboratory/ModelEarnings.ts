/**
 * An honest provider's word on an account's earnings, over the model's chain.
 */
import { Effect } from "effect"
import type { EarningsSource } from "../chains/l1/L1.ts"
import type { Address } from "../domain/Hash.ts"
import type { ModelBlock } from "./ModelChain.ts"

/** Seconds until a block of Ethereum is final, on average. */
export const finalAfter = 15 * 60

export const modelEarnings = (blocks: Effect.Effect<ReadonlyArray<ModelBlock>>, account: Address): EarningsSource => ({
  finalized: Effect.map(blocks, (all) => {
    const finalAt = all.at(-1)!.timestamp - BigInt(finalAfter)
    return all.findLast(({ timestamp }) => timestamp <= finalAt)?.number ?? 0
  }),
  earned: ({ from, to }) =>
    Effect.map(blocks, (all) => ({
      amount: all.slice(from, to + 1).flatMap(({ events }) => events)
        .reduce((sum, event) => event._tag === "Credited" && event.account === account ? sum + event.amount : sum, 0n),
      at: 1_000 * Number(all[from]!.timestamp)
    }))
})
