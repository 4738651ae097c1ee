import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import { guessedGasOf } from "../../../src/domain/fees/CallGas.ts"
import {
  blocksAllowed,
  blocksIn,
  chooseUpdate,
  truncatePlan,
  gasFrom,
  halve
} from "../../../src/domain/settling/UpdateChoice.ts"
import { planUpdate } from "../../../src/domain/settling/UpdatePlan.ts"
import { checkpoint, range, ref } from "../builders.ts"

const single = Array.from({ length: 16 }, (_, i) => range(i, i + 1))
const planOf = (numbers: Array<number>, pieces = single) =>
  Result.getOrThrow(
    planUpdate(ref(0), numbers.map((number) => checkpoint(number)), pieces, { blocksPerUpdate: 8, maxBlocks: 16 }, true)
  )

describe("a smaller update", () => {
  it("ends at a checkpoint if one is near, and has only the checkpoints that it needs", () => {
    const { checkpoints, end, endIsCheckpoint, pieces } = truncatePlan(planOf([3, 6, 16]), 8)
    assert.deepStrictEqual<unknown>(
      [end.number, endIsCheckpoint, pieces.length, checkpoints.map(({ number }) => number)],
      [6, true, 6, [3, 6]]
    )
    assert.containSubset(truncatePlan(planOf([3, 16]), 8), {
      end: { number: 8 },
      endIsCheckpoint: false,
      continuedBy: { number: 16 }
    })
  })

  it("stays within the reach of an ancestry proof, and splits no piece", () => {
    assert.strictEqual(blocksIn(truncatePlan(planOf([16]), 8, 4)), 12)
    assert.isUndefined(halve(planOf([16]), 0, 0))
    assert.isUndefined(halve(planOf([16], [range(0, 16)]), 0))
  })

  it("is halved down to one block, and grows again with time", () => {
    const sizes: Array<number> = []
    for (let plan = planOf([16]), limit; (limit = halve(plan, 0));)
      sizes.push(blocksIn(plan = truncatePlan(plan, limit.blocks)))
    assert.deepStrictEqual(sizes, [8, 4, 2, 1])
    assert.deepStrictEqual([0, 9, 10, 20].map((minutes) => blocksAllowed({ blocks: 4, since: 0 }, minutes * 60_000)), [
      4,
      4,
      8,
      16
    ])
  })
})

describe("the choice of an update", () => {
  const estimate = (plan) => ({ gas: BigInt(blocksIn(plan)), worth: 0n })
  /** The operator pays for so many blocks. Beyond that, `hold` keeps an update back. */
  const choose = (affordable, hold, limits = {}) => {
    const bidFor = ({ gas }) => gas <= affordable ? Result.succeed({ gas }) : Result.fail(hold)
    const { bid, plan, weight } = chooseUpdate(planOf([16]), { blocksPerUpdate: 4, bidFor, ...limits }, estimate)
    return { blocks: blocksIn(plan), goes: Result.isSuccess(bid), mustPay: weight.mustPay }
  }
  const spent = { _tag: "BudgetSpent" }

  it("is the largest one that L1 takes", () => {
    assert.deepStrictEqual(choose(16n, spent), { blocks: 16, goes: true, mustPay: false })
    assert.deepStrictEqual(choose(16n, spent, { mostBlocks: 6 }), { blocks: 6, goes: true, mustPay: false })
  })

  it("is smaller while money is short, and must pay for itself below the usual size", () => {
    assert.deepStrictEqual(choose(7n, spent), { blocks: 4, goes: true, mustPay: false })
    assert.deepStrictEqual(choose(3n, spent), { blocks: 2, goes: true, mustPay: true })
    assert.deepStrictEqual(choose(0n, spent), { blocks: 16, goes: false, mustPay: false })
  })

  it("does not shrink to the size that only a turn's bounty pays for", () => {
    const withBounty = (plan) => ({ gas: BigInt(100 + 10 * blocksIn(plan)), worth: 120n })
    const bidFor = ({ gas, worth }) => gas <= worth ? Result.succeed({ gas }) : Result.fail(spent)
    assert.isTrue(Result.isFailure(chooseUpdate(planOf([16]), { blocksPerUpdate: 4, bidFor }, withBounty).bid))
  })

  it("stays whole while it waits for something that a smaller one would wait for, too", () => {
    assert.deepStrictEqual(choose(7n, { _tag: "RepeatedReverts" }), { blocks: 16, goes: false, mustPay: false })
  })
})

it("the half of an update may take half of its gas, if the rollup has its own verifier", () => {
  const known = { plan: planOf([8, 16]), gas: 14_000_000n }
  const halfOf = (system) => gasFrom(known, truncatePlan(known.plan, 8), guessedGasOf(system))
  assert.strictEqual(halfOf("hashes"), 7_000_000n)
  assert.isTrue(halfOf("groth16") > 13_000_000n)
})
