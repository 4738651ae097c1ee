// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { measureGrowth } from "../../../bench/growth.ts"

describe("the bench of growth, in small", () => {
  it("reads a history in linear time, restarts on what is new, and costs an old node no more than a young one", async () => {
    const size = { updates: [100, 1_000], restarts: 1, quietBlocks: 20, l1Blocks: 60_000, provers: [10] }
    const { bars } = await measureGrowth(size, { seed: 1, runs: 1, progress: () => {} })
    const values = Object.fromEntries(bars.map(({ id, value }) => [id, value]))
    // CPU on a busy machine: a quadratic cost would be at 2, or ten times a young node's.
    for (const id of ["replay-own-exponent", "replay-foreign-exponent"]) assert.isBelow(values[id]!, 1.3, id)
    assert.isBelow(values["quiet-block-cpu-growth"]!, 2)
    const counts = bars.filter(({ id }) => /requests|blocks|kept/.test(id))
    assert.strictEqual(counts.length, 7)
    for (const { atMost, id, value } of counts) assert.isAtMost(value, atMost!, id)
  })
})
