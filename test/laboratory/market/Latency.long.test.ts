/**
 * The manual's two chains keep their target of an hour with the sizes that a new rollup gets. Whole nodes run in
 * virtual time, on blocks that differ by 30 %.
 */
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { nodeEngine } from "../../../src/laboratory/market/NodeEngine.ts"
import { hindered, partialUpdates, sampleChains } from "./hindrances.ts"

describe.each(sampleChains)("the %s chain settles within its hour", (chain) => {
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

  // At 100 gwei from the start, these two cases settle nothing. So L1 first pays each prover for a run at 20 gwei.
  it.each(partialUpdates.slice(1))("with %s, after a rise to 100 gwei", async (name) => {
    const { hours, risesAt } = chain === "sample" ? { hours: 2.6, risesAt: 3_600 } : { hours: 3.4, risesAt: 4_500 }
    const market = hindered(chain, name, { baseFee: 100, count: 2, hours })
    const baseFee = (second) => market.baseFee(second) / (second < risesAt ? 5n : 1n)
    const playing = nodeEngine({ ...market, baseFee })
    const { longestWait, missedRuns, settledBlocks, updates } = await Effect.runPromise(playing)
    const runs = settledBlocks / market.rollup.checkpointInterval
    expect(longestWait).toBeLessThan(3_600)
    expect(runs).toBeGreaterThanOrEqual(4)
    expect(updates + missedRuns, "some update is partial, or comes from a deputy").toBeGreaterThan(Math.ceil(runs))
  })
})
