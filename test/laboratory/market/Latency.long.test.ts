/**
 * The manual's two chains keep their target of an hour with the sizes that a new rollup gets. Whole nodes run in
 * virtual time, on blocks that differ by 30 %.
 */
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { nodeEngine } from "../../../src/laboratory/market/NodeEngine.ts"
import { hindered, partialUpdates, sampleChains } from "./hindrances.ts"

/**
 * The hindrance meets the first run, when L1 has paid no prover yet. The sample chain has eight times the batches, so
 * it plays only until that run is settled. `Latency.slow.test.ts` plays both chains for hours.
 */
const lengthOf = (chain, name, baseFee) => {
  if (chain !== "sample") return { hours: 1.6, leastRuns: 2 }
  if (name === "a proof of 25 minutes") return { hours: 1.15, leastRuns: 1 }
  // At 100 gwei, its first pay costs a limited leader so much that it waits out its patience.
  return { hours: baseFee === 100 && name !== "an absent leader" ? 1 : 0.85, leastRuns: 1 }
}

const cases = ["an absent leader", ...partialUpdates].flatMap((name) => [[name, 20], [name, 100]])

describe.each(sampleChains)("the %s chain settles within its hour", (chain) => {
  it.each(cases)("with %s, at %i gwei", async (name, baseFee) => {
    const { hours, leastRuns } = lengthOf(chain, name, baseFee)
    const market = hindered(chain, name, { baseFee, count: 2, hours })
    const { blocks, longestWait, missedRuns, settledBlocks, updates } = await Effect.runPromise(nodeEngine(market))
    console.log(
      `${chain}, ${name}, ${baseFee} gwei: ${Math.round(longestWait / 60)} min, ${settledBlocks} of ${blocks}`
    )
    const runs = settledBlocks / market.rollup.checkpointInterval
    expect(longestWait).toBeLessThan(3_600)
    expect(runs).toBeGreaterThanOrEqual(leastRuns)
    if (name === "an absent leader") expect(missedRuns).toBe(1)
    else expect(updates, "some update is partial").toBeGreaterThan(Math.ceil(runs))
  })
})
