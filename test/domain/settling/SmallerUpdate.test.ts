import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import { guessedGasOf } from "../../../src/domain/fees/CallGas.ts"
import { smallerUpdates } from "../../../src/domain/settling/AffordableUpdate.ts"
import { blocksAllowed, blocksIn, cutPlan, halve } from "../../../src/domain/settling/SmallerUpdate.ts"
import { planUpdate } from "../../../src/domain/settling/UpdatePlan.ts"
import { checkpoint, range, ref } from "../builders.ts"

const single = Array.from({ length: 16 }, (_, i) => range(i, i + 1))
const planOf = (numbers: Array<number>, pieces = single) =>
  Result.getOrThrow(planUpdate(ref(0), numbers.map((number) => checkpoint(number)), pieces, { blocksPerUpdate: 8, maxBlocks: 16 }, true))

describe("a smaller update", () => {
  it("ends at a checkpoint if one is near, and has only the checkpoints that it needs", () => {
    const { checkpoints, end, endIsCheckpoint, pieces } = cutPlan(planOf([3, 6, 16]), 8)
    assert.deepStrictEqual<unknown>([end.number, endIsCheckpoint, pieces.length, checkpoints.map(({ number }) => number)], [6, true, 6, [3, 6]])
    assert.containSubset(cutPlan(planOf([3, 16]), 8), { end: { number: 8 }, endIsCheckpoint: false, continuedBy: { number: 16 } })
  })

  it("stays within the reach of an ancestry proof, and splits no piece", () => {
    assert.strictEqual(blocksIn(cutPlan(planOf([16]), 8, 4)), 12)
    assert.isUndefined(halve(planOf([16]), 0, 0))
    assert.isUndefined(halve(planOf([16], [range(0, 16)]), 0))
  })

  it("is halved down to one block, and grows again with time", () => {
    const sizes: Array<number> = []
    for (let plan = planOf([16]), limit; (limit = halve(plan, 0));) sizes.push(blocksIn(plan = cutPlan(plan, limit.blocks)))
    assert.deepStrictEqual(sizes, [8, 4, 2, 1])
    assert.deepStrictEqual([0, 9, 10, 20].map((minutes) => blocksAllowed({ blocks: 4, since: 0 }, minutes * 60_000)), [4, 4, 8, 16])
  })
})

it("the half of an update may take half of its gas, if the rollup has its own verifier", () => {
  const largest = { plan: planOf([8, 16]), weight: { kind: "update", gas: 14_000_000n, worth: 0n } }
  const halfOf = (system) => smallerUpdates(largest, { blocksPerUpdate: 8 }, guessedGasOf(system))[0].weight
  assert.containSubset(halfOf("hashes"), { gas: 7_000_000n, mustPay: false })
  assert.isTrue(halfOf("groth16").gas > 13_000_000n)
})
