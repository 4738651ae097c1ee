import { describe, expect, it } from "vitest"
import { noMarketRules, refundDue } from "../../../src/domain/contracts/MarketRules.ts"
import { blockCost, depositDue, depositGas } from "../../../src/domain/fees/FundDeposit.ts"

const gwei = 10n ** 9n
const rules = {
  ...noMarketRules,
  refundMaxBaseFee: 100n * gwei,
  refundBlockGas: 20_000,
  refundUpdateGas: 1_280_000,
  updateBlocks: 64,
  minPot: 5_000n * gwei
}

describe("RW-11: what a block costs the fund", () => {
  it.each([
    ["an empty block", gwei, 0n, 45_000n * gwei],
    ["a block with a small pot", gwei, 2_000n * gwei, 43_000n * gwei],
    ["a block that fills its own pot", gwei, 9_000n * gwei, 40_000n * gwei],
    ["a block above the highest base fee", 700n * gwei, 0n, 4_005_000n * gwei]
  ])("%s", (_, baseFee, fees, cost) => expect(blockCost(rules, baseFee, fees)).toBe(cost))

  it("covers the refund of an update of any size", () => {
    const odd = { ...rules, refundUpdateGas: 967_001, updateBlocks: 24, minPot: 0n }
    for (let blocks = 1; blocks <= 100; blocks++) {
      expect(BigInt(blocks) * blockCost(odd, 7n)).toBeGreaterThanOrEqual(refundDue(odd, blocks, 7n))
    }
  })
})

describe("RW-11: the deposit before a checkpoint", () => {
  const facts = { advance: 1_000_000n * gwei, waitingBlocks: 8, baseFee: gwei }
  const needed = 1_360_000n * gwei

  it("is 0 while the fund holds the advance and the cost of the blocks that wait", () => {
    expect(depositDue(rules, { ...facts, fund: needed })).toBe(0n)
  })

  it("pays what is missing, and a full update ahead", () => {
    expect(depositDue(rules, { ...facts, fund: needed - 1n })).toBe(1n + 64n * 45_000n * gwei)
  })

  it("is 0 for a rollup without a fund", () => {
    expect(depositDue(noMarketRules, { ...facts, fund: 0n })).toBe(0n)
  })

  it.each([1, 8, 64])("refunds all updates of %i blocks without an advance, for at most 2 %% in gas", (size) => {
    const sized = { ...rules, refundUpdateGas: 340_000, updateBlocks: size, minPot: 0n }
    const total = { fund: 0n, paid: 0n, gas: 0n }
    for (let block = 0; block < 640; block++) {
      const waitingBlocks = block % size + 1
      const due = depositDue(sized, { fund: total.fund, advance: 0n, waitingBlocks, baseFee: gwei })
      total.fund += due - (waitingBlocks === size ? refundDue(sized, size, gwei) : 0n)
      total.paid += due
      total.gas += due > 0n ? depositGas * gwei : 0n
      expect(total.fund).toBeGreaterThanOrEqual(0n)
    }
    expect(50n * total.gas).toBeLessThanOrEqual(total.paid)
  })
})
