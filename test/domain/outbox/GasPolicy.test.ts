import { assert, describe, it } from "@effect/vitest"
import { Result, Schema } from "effect"
import {
  explainPrice,
  initialFees,
  priceLimit,
  replacementOffer,
  stopLoss,
  withTipLimit
} from "../../../src/domain/outbox/GasPolicy.ts"

const gwei = (n: number) => BigInt(n) * 10n ** 9n
const Price = Schema.BigInt.check(Schema.isBetweenBigInt({ minimum: 0n, maximum: 10n ** 12n }))
const success = <A, E>(result: Result.Result<A, E>): A => {
  if (Result.isFailure(result)) throw new Error(String(result.failure))
  return result.success
}

describe("the price that an update is worth", () => {
  const policy = { maxFeePerGas: gwei(50), profitableOnly: true }
  const earned = 500_000n * gwei(3)

  it("is what it earns per gas, until patience runs out", () => {
    assert.strictEqual(priceLimit(policy, earned, 500_000n, false).price, gwei(3))
    const refused = initialFees({ baseFee: gwei(4), priorityFee: 0n }, priceLimit(policy, earned, 500_000n, false))
    assert.match(
      Result.isFailure(refused) ? explainPrice(refused.failure) : "",
      /4 gwei is above the 3 gwei that the update can afford: it costs 0\.002 ETH, earns 0\.0015 ETH/
    )
    assert.strictEqual(priceLimit(policy, earned, 500_000n, true).price, gwei(3 + 20))
  })

  it("never pays 0.044 ETH to earn 0.0013 ETH, unless the operator says so", () => {
    const overdue = (settings) =>
      initialFees(
        { baseFee: gwei(44), priorityFee: 0n },
        priceLimit({ ...policy, ...settings }, 13n * 10n ** 14n, 1_000_000n, true)
      )
    assert.match(
      explainPrice(Result.getOrThrow(Result.flip(overdue({})))),
      /it costs 0\.044 ETH, earns 0\.0013 ETH, and may lose at most 0\.01 ETH \(raise settling\.maxLoss/
    )
    const settings = [
      { maxLoss: 10n ** 17n },
      { profitableOnly: false },
      { profitableOnly: false, maxLoss: 10n ** 16n }
    ]
    assert.deepStrictEqual(settings.map((each) => Result.isSuccess(overdue(each))), [true, false, false])
  })

  it("is never more than the stop-loss, and is the stop-loss where earnings do not count", () => {
    assert.strictEqual(priceLimit(policy, 1_000n * earned, 500_000n, false).price, gwei(50))
    assert.strictEqual(
      priceLimit({ ...policy, profitableOnly: false, maxLoss: 10n ** 18n }, 0n, 500_000n, false).price,
      gwei(50)
    )
    assert.deepStrictEqual(priceLimit(policy, 0n, 100_000n, true), stopLoss(gwei(50)))
  })
})

describe("what is offered", () => {
  it.prop(
    "never more than the limit, always enough for now, or nothing",
    [Price, Price, Price],
    ([baseFee, priorityFee, price]) => {
      const offered = initialFees({ baseFee, priorityFee }, stopLoss(price))
      if (baseFee + priorityFee > price) return assert.isTrue(Result.isFailure(offered))
      const { maxFeePerGas, maxPriorityFeePerGas } = success(offered)
      assert.isTrue(
        maxFeePerGas <= price && maxFeePerGas >= baseFee + priorityFee && maxPriorityFeePerGas <= maxFeePerGas
      )
    }
  )

  it.prop(
    "a replacement is at least an eighth dearer in both parts, and never above the limit",
    [Price, Price, Price, Price, Price],
    ([max, tip, baseFee, priorityFee, price]) => {
      const before = { maxFeePerGas: max, maxPriorityFeePerGas: tip < max ? tip : max }
      const replaced = replacementOffer(before, { baseFee, priorityFee }, stopLoss(price), price)
      if (Result.isFailure(replaced)) return
      const { maxFeePerGas, maxPriorityFeePerGas } = replaced.success
      assert.isTrue(maxFeePerGas <= price && maxPriorityFeePerGas <= maxFeePerGas)
      assert.isTrue(maxFeePerGas > before.maxFeePerGas && 8n * maxFeePerGas >= 9n * before.maxFeePerGas)
      assert.isTrue(8n * maxPriorityFeePerGas >= 9n * before.maxPriorityFeePerGas)
      assert.isTrue(maxFeePerGas >= baseFee + (priorityFee < price / 2n ? priorityFee : price / 2n))
    }
  )

  it("says which limit was met", () => {
    const refused = initialFees({ baseFee: gwei(60), priorityFee: gwei(1) }, stopLoss(gwei(50)))
    assert.match(
      Result.isFailure(refused) ? explainPrice(refused.failure) : "",
      /61 gwei is above the operator's stop-loss of 50 gwei/
    )
    const last = replacementOffer(
      { maxFeePerGas: gwei(45), maxPriorityFeePerGas: gwei(1) },
      { baseFee: gwei(2), priorityFee: gwei(1) },
      stopLoss(gwei(50)),
      gwei(5)
    )
    assert.match(Result.isFailure(last) ? explainPrice(last.failure) : "", /50.625 gwei is above/)
  })

  it("gives block builders no more than the operator allows, also if L1 suggests more", () => {
    const greedy = { baseFee: gwei(1), priorityFee: gwei(400) }
    let fees = success(initialFees(withTipLimit(greedy, gwei(4)), stopLoss(gwei(500))))
    assert.strictEqual(fees.maxPriorityFeePerGas, gwei(2))
    let replacements = 0
    for (;; replacements++) {
      const dearer = replacementOffer(fees, greedy, stopLoss(gwei(500)), gwei(4))
      if (Result.isFailure(dearer)) {
        assert.deepStrictEqual(dearer.failure.bound, { _tag: "Tip", price: gwei(4) })
        break
      }
      fees = dearer.success
    }
    assert.isTrue(fees.maxPriorityFeePerGas <= gwei(4) && replacements >= 5, `${replacements} replacements`)
  })
})
