import { assert, it } from "@effect/vitest"
import { nextCheckpointNumber } from "../../../src/rollup/ledger/CheckpointNumber.ts"

const after = (interval: number, floor: number, tips: Array<number>) =>
  nextCheckpointNumber(interval, 0, { floor, tips })

it("CP-4: after each revert, the first checkpoint is of another block near the tip", () => {
  assert.deepStrictEqual([[0], [0, 0], [0, 0, 16]].map((tips) => after(150, 150, tips)), [1, 2, 17])
  assert.strictEqual(after(150, 150, [149]), 151)
  assert.deepStrictEqual([after(1, 1, [0]), after(1, 2, [0, 0])], [2, 3])
})

it("CP-6: a reverted checkpoint from before a pause is not chosen again", () => {
  assert.strictEqual(nextCheckpointNumber(150, 0, { floor: 1, tips: [0], refused: [1] }), 2)
})

it("CP-4: the checkpoints after it, and those of replaced blocks, are of the interval's multiples", () => {
  assert.strictEqual(nextCheckpointNumber(150, 1, { floor: 300, tips: [] }), 150)
  assert.strictEqual(after(150, 16, [16]), 150)
})
