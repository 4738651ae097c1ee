import { assert, describe, it } from "@effect/vitest"
import { Result, Schema } from "effect"
import { bidFor, cancellationBid, savesLastRaises } from "../../../src/domain/outbox/Bid.ts"
import { afterRefusal, backoffAfterRefusal } from "../../../src/domain/outbox/CancelledCall.ts"
import { gasCap, gasLimit } from "../../../src/domain/outbox/TransactionSize.ts"

const gwei = 10n ** 9n
const minute = 60_000
const limits = { maxFeePerGas: 100n * gwei, maxPriorityFeePerGas: 5n * gwei }
const fundsAt = (baseFee: bigint, priorityFee: bigint) => ({
  now: 0,
  balance: 10n ** 18n,
  spendings: [],
  market: { baseFee, priorityFee }
})
const call = { gas: 500_000n }

describe("the gas limit", () => {
  it("has a margin, which ends at the cap and below a block's gas", () => {
    assert.strictEqual(gasLimit(1_000_000n), 1_200_000n)
    assert.strictEqual(gasLimit(14_700_000n, 60_000_000n), gasCap)
    assert.strictEqual(gasLimit(10_000_000n, 11_500_000n), 11_385_000n)
  })

  it("passes the cap where L1's estimate does", () => {
    assert.strictEqual(gasLimit(30_000_000n, 60_000_000n), 36_000_000n)
    assert.strictEqual(gasLimit(29_800_000n, 30_000_000n), 29_800_000n)
  })

  const Gas = Schema.BigInt.check(Schema.isBetweenBigInt({ minimum: 1n, maximum: 100_000_000n }))
  it.prop("is enough for the estimate, and fits wherever the estimate does", [Gas, Gas], ([estimate, block]) => {
    const limit = gasLimit(estimate, block)
    assert.isTrue(limit >= estimate && (estimate > gasCap || limit <= gasCap) && (estimate > block || limit <= block))
  })
})

describe("a bid", () => {
  const tipAt = (suggested: bigint, change = {}) =>
    Result.getOrThrow(bidFor({ ...limits, ...change }, fundsAt(gwei / 10n, suggested), call)).fees.maxPriorityFeePerGas

  it("has a tip between the lowest and half of the highest", () => {
    assert.deepStrictEqual([0n, gwei, 90n * gwei].map((suggested) => tipAt(suggested)), [
      10n ** 6n,
      gwei,
      2_500_000_000n
    ])
    assert.strictEqual(tipAt(0n, { minPriorityFeePerGas: 3n * gwei }), 3n * gwei)
    assert.strictEqual(tipAt(gwei, { maxPriorityFeePerGas: 0n }), 0n)
  })

  it("needs the balance for its value, but no budget", () => {
    const holdAt = (value: bigint) =>
      Result.getOrUndefined(
        Result.flip(bidFor({ ...limits, dailyBudget: 10n ** 16n }, fundsAt(gwei, gwei), { ...call, value }))
      )?._tag
    assert.deepStrictEqual([holdAt(10n ** 17n), holdAt(10n ** 18n)], [undefined, "AccountEmpty"])
  })

  for (const [baseFee, suggested] of [[gwei / 10n, 0n], [gwei, 90n * gwei], [20n * gwei, gwei]] as const) {
    it(`can still be replaced and cancelled after a long wait at a base fee of ${baseFee} and a priority fee of ${suggested}`, () => {
      const funds = fundsAt(baseFee, suggested)
      let { fees } = Result.getOrThrow(bidFor(limits, funds, call))
      while (savesLastRaises(limits, funds.market, fees) === undefined)
        fees = Result.getOrThrow(bidFor(limits, funds, call, fees)).fees
      const last = Result.getOrThrow(bidFor(limits, funds, call, fees))
      assert.isTrue(Result.isSuccess(cancellationBid(limits, funds, 0n, last.fees)))
    })
  }

  it("cancels without a budget, unless that could cost more than what it cancels", () => {
    const cancels = (committed: bigint) =>
      Result.isSuccess(cancellationBid({ ...limits, dailyBudget: 1n }, fundsAt(gwei, gwei), committed))
    assert.deepStrictEqual([cancels(63_000n * gwei), cancels(63_000n * gwei - 1n)], [true, false])
  })
})

describe("after a cancellation for L1's refusal", () => {
  it("the same size rests, longer each time, and a smaller one does not", () => {
    let refusal = afterRefusal(undefined, 1_000n, "no", 0)
    assert.deepStrictEqual([1_000n, 990n, 500n].map((gas) => backoffAfterRefusal(refusal, gas, 1) !== undefined), [
      true,
      true,
      false
    ])
    assert.isUndefined(backoffAfterRefusal(refusal, 1_000n, 5 * minute))
    const rests = Array.from(
      { length: 5 },
      () => (refusal = afterRefusal(refusal, 1_000n, "no", refusal.resumesAt)).rest / minute
    )
    assert.deepStrictEqual(rests, [10, 20, 40, 60, 60])
    assert.strictEqual(afterRefusal(refusal, 1_000n, "no", refusal.resumesAt + 60 * minute).rest, 5 * minute)
  })
})
