import { assert, describe, it } from "@effect/vitest"
import { measuredGas, noSamples, updateGasOf } from "../../../src/domain/fees/MeasuredGas.ts"

const figures = { update: 340_000n, block: 57_000n, checkpoint: 196_000n, blocksPerUpdate: 8, blocksPerCheckpoint: 4 }

describe("FM-5: the gas of settlement", () => {
  it("is the configured one until L1 shows another", () => {
    assert.deepStrictEqual(measuredGas(figures, noSamples), figures)
    assert.deepStrictEqual(measuredGas(figures, { updates: [], checkpoints: [287_000n] }), {
      ...figures,
      checkpoint: 322_400n
    })
  })

  it("follows the median of L1's receipts, also from figures of zero", () => {
    const updates = [{ blocks: 8, gas: 9_000_000n }, { blocks: 8, gas: 303_000n }, { blocks: 8, gas: 300_000n }]
    for (const before of [figures, { ...figures, update: 0n, block: 0n }]) {
      const gas = measuredGas(before, { updates, checkpoints: [290_000n, 287_000n, 1n] })
      assert.deepStrictEqual([updateGasOf(gas, 8), gas.checkpoint], [303_000n, 322_400n])
    }
  })
})
