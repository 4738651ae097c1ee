/** The cases of `Latency.long.test.ts` for longer, and with more traffic, in the pure engine. */
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"
import { hindered, partialUpdates, sampleChains } from "./hindrances.ts"

describe.each(sampleChains)("the %s chain settles within its hour", (chain) => {
  const play = (name, surroundings) => Effect.runPromise(pureEngine(hindered(chain, name, surroundings)))

  it.each(partialUpdates.flatMap((name) => [[name, 20], [name, 100]]))("with %s, at %i gwei", async (name, baseFee) => {
    const { longestWait, settledBlocks, updates } = await play(name, { baseFee, hours: 6 })
    const { checkpointInterval } = hindered(chain, name, { baseFee, hours: 6 }).rollup
    expect(longestWait).toBeLessThan(3_600)
    expect(updates, "some update is partial").toBeGreaterThan(Math.ceil(settledBlocks / checkpointInterval))
  })

  it.each([1, 2, 10])("with an absent leader, at %i times the traffic", async (traffic) => {
    const { longestWait, missedRuns } = await play("an absent leader", { baseFee: 1, hours: 3, traffic })
    expect(longestWait).toBeLessThan(3_600)
    expect(missedRuns).toBeGreaterThan(0)
  })

  it("with an absent leader and deputy, although the update makes a loss", async () => {
    const { longestWait, missedRuns } = await play("an absent leader and deputy", { baseFee: 100, hours: 3, count: 4 })
    expect(longestWait).toBeLessThan(3_600)
    expect(missedRuns).toBeGreaterThan(0)
  })
})
