/**
 * The manual's two chains keep their target of an hour with the sizes that a new rollup gets. Whole nodes run in
 * virtual time, on blocks that differ by 30 %.
 */
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { nodeEngine } from "../../../src/laboratory/market/NodeEngine.ts"
import { hindered, partialUpdates, sampleChains } from "./hindrances.ts"

describe.each(sampleChains)("the %s chain settles within its hour", (chain) => {
  // At 100 gwei, a limited node stalls a rollup whose provers L1 has never paid. `Latency.slow.test.ts` has that fee.
  const cases = [["an absent leader", 1], ...partialUpdates.map((name) => [name, 20]), [partialUpdates[0], 100]]

  it.each(cases)("with %s, at %i gwei", async (name, baseFee) => {
    // Each of two provers leads a run, and the second run is an hour old before the end.
    const market = hindered(chain, name, { baseFee, count: 2, hours: 1.6 })
    const { blocks, longestWait, missedRuns, settledBlocks, updates } = await Effect.runPromise(nodeEngine(market))
    console.log(
      `${chain}, ${name}, ${baseFee} gwei: ${Math.round(longestWait / 60)} min, ${settledBlocks} of ${blocks}`
    )
    const runs = settledBlocks / market.rollup.checkpointInterval
    expect(longestWait).toBeLessThan(3_600)
    expect(runs).toBeGreaterThanOrEqual(2)
    if (name === "an absent leader") expect(missedRuns).toBe(1)
    else expect(updates, "some update is partial").toBeGreaterThan(Math.ceil(runs))
  })
})
