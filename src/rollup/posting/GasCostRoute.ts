/**
 * `GET /l2-gas-cost` of `lignum post`: what a unit of an existing chain's gas costs the rollup now.
 */
import { Effect, type Layer, Record } from "effect"
import { type HttpClient, HttpRouter } from "effect/http"
import { l2GasCost } from "../../domain/fees/L2GasCost.ts"
import { answer } from "../../platform/net/JsonAnswers.ts"
import type { CostReader } from "../sequencer/CostReader.ts"
import { askRecentBatches, askTerms } from "../terms/ValidatorTerms.ts"

export interface CostParts {
  readonly cost: CostReader
  /** The validators' current URLs. */
  readonly urls: () => ReadonlyArray<string>
}

type Figures = Readonly<Record<string, bigint>>

const unavailable = (reason: string): Effect.Effect<never, { readonly reason: string }> => Effect.fail({ reason })

/**
 * Computes the cost of one unit of L2 gas from each validator's recent batches, and returns the median. No signature
 * covers the newest batches, or any surcharge.
 */
export const readL2GasCost = Effect.fnUntraced(function*(
  { cost, urls }: CostParts
): Effect.fn.Return<Figures, { readonly reason: string }, HttpClient.HttpClient> {
  const onL1 = yield* cost
  if (onL1 === undefined) return yield* unavailable("L1 has not told its base fee yet: ask again in some seconds")
  const pages = yield* Effect.forEach(yield* askTerms(urls()), askRecentBatches, { concurrency: "unbounded" })
  if (pages.every(({ length }) => length === 0))
    return yield* unavailable("no validator serves a batch: see `lignum terms show`")
  const costs = pages.flatMap((batches) => l2GasCost(batches, onL1) ?? [])
  const median = costs.toSorted((one, other) => Number(one.total - other.total))[Math.floor((costs.length - 1) / 2)]
  if (median === undefined)
    return yield* unavailable("the newest batches have used no gas: ask again when the chain has users")
  return { ...median, baseFee: onL1.baseFee }
})

/** Builds the route `GET /l2-gas-cost`, which serves the wei that a unit of L2 gas costs, cached for 5 seconds. */
export const gasCostRoute = Effect.fnUntraced(function*(
  parts: CostParts
): Effect.fn.Return<Layer.Layer<never, never, HttpRouter.HttpRouter>, never, HttpClient.HttpClient> {
  const context = yield* Effect.context<HttpClient.HttpClient>()
  // Otherwise each request would reach every validator.
  const read = yield* Effect.cachedWithTTL(Effect.provideContext(readL2GasCost(parts), context), "5 seconds")
  return HttpRouter.add("GET", "/l2-gas-cost", answer(Effect.uninterruptible(read), Record.map(String)))
})
