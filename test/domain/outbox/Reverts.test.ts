import { assert, it } from "@effect/vitest"
import { bidFor } from "../../../src/domain/outbox/Bid.ts"
import { updateGasMargins, marginFor, pauseEnd } from "../../../src/domain/outbox/Reverts.ts"

const minute = 60_000
let count = 0
const attempt = (gasUsed, gasLimit, margin, succeeded = false) => ({
  transaction: `0x${count++}`,
  gasUsed,
  gasLimit,
  margin,
  succeeded
})
const starved = updateGasMargins({}, "update", attempt(78_000n, 78_000n, 120), false, 0)

for (const depth of [0, 1, 2, 6]) {
  it(`a call that runs out of gas ${depth} calls deep triples the margin`, () => {
    const used = 120_000n * 63n ** BigInt(depth) / 64n ** BigInt(depth)
    assert.deepInclude(updateGasMargins({}, "update", attempt(used, 120_000n, 120), false, 0).update, {
      outOfGas: true,
      margin: 360
    })
  })
}

it("a revert within the estimate is not called out of gas, and widens only if it is repeated and not cheap", () => {
  const after = (used, isRepeated) => updateGasMargins({}, "update", attempt(used, 120_000n, 120), isRepeated, 0).update
  assert.deepInclude(after(100_000n, false), { outOfGas: false, margin: 120 })
  assert.deepInclude(after(100_000n, true), { outOfGas: false, margin: 360 })
  assert.deepInclude(after(30_000n, true), { outOfGas: false, margin: 120 })
})

it("the margin ends at 10.8 times the estimate, and one receipt counts once", () => {
  const receipt = attempt(100n, 100n, 360)
  const once = updateGasMargins(starved, "update", receipt, true, 0)
  assert.strictEqual(updateGasMargins(once, "update", { ...receipt, margin: 1_080 }, true, 1), once)
  assert.strictEqual(updateGasMargins(once, "update", attempt(100n, 100n, 1_080), true, 0).update.margin, 1_080)
})

it("a success keeps the margin that the call needs, until the estimates are enough again", () => {
  const fitted = updateGasMargins(starved, "update", attempt(100_000n, 234_000n, 360, true), false, 0)
  assert.deepStrictEqual(marginFor(fitted, "update", 0), { wanted: 231, least: 120 })
  assert.deepStrictEqual(updateGasMargins(fitted, "update", attempt(95_000n, 231_000n, 231, true), false, 0), {})
})

it("other kinds borrow the margin for an hour", () => {
  assert.deepStrictEqual(marginFor(starved, "claim", 59 * minute), { wanted: 360, least: 120 })
  assert.deepStrictEqual(marginFor(starved, "claim", 60 * minute), { wanted: 120, least: 120 })
})

it("a wider limit stays within budget and balance, and the limit that ran out is not offered again", () => {
  const limits = { maxFeePerGas: 1n, maxPriorityFeePerGas: 0n }
  const funds = { now: 0, balance: 10n ** 9n, spendings: [], market: { baseFee: 1n, priorityFee: 0n } }
  const update = { gas: 100_000n, margin: marginFor(starved, "update", 0) }
  assert.strictEqual(bidFor(limits, funds, update).success.gas, 360_000n)
  assert.strictEqual(bidFor({ ...limits, dailyBudget: 300_000n }, funds, update).success.gas, 291_000n)
  assert.strictEqual(bidFor(limits, { ...funds, balance: 180_000n }, update).success.gas, 180_000n)
  assert.strictEqual(bidFor({ ...limits, dailyBudget: 130_000n }, funds, update).failure._tag, "BudgetSpent")
})

it("an estimate below an empty transaction's gas still gives a limit that a mempool takes", () => {
  const funds = { now: 0, balance: 10n ** 9n, spendings: [], market: { baseFee: 1n, priorityFee: 0n } }
  assert.strictEqual(
    bidFor({ maxFeePerGas: 1n, maxPriorityFeePerGas: 0n }, funds, { gas: 12_000n }).success.gas,
    25_200n
  )
})

it("a pause begins with the third revert, and has a longest length", () => {
  assert.deepStrictEqual([2, 3, 4, 50].map((reverts) => pauseEnd(reverts, 0, 1, 15 * minute)), [
    undefined,
    10 * minute,
    15 * minute,
    15 * minute
  ])
})
