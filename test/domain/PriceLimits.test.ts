import { assert, it } from "@effect/vitest"
import { nextHeader } from "../../src/domain/fees/NextHeader.ts"
import { PriceRule, usualRule } from "../../src/domain/fees/ProverPrice.ts"

const floor = 20n * 10n ** 9n
const full = 115_000_000n

/** The prices of blocks with this gas, one after another. */
const pricesOf = (gases, { backlog = false, multiplier = 1_000_000n, overdue = () => 0n, ...limits }) => {
  const price = new PriceRule({ ...usualRule(floor, full, { blockTime: 1n, targetLag: 10n }, backlog), ...limits })
  let parent = { number: 0, proverPrice: floor, proverGasUsed: 0n, signalMultiplier: 1_000_000n, timestamp: 0n }
  return gases.map((proverGasUsed, i) => {
    parent = {
      ...nextHeader({ price, checkpointInterval: 1 }, parent, { overdue, multiplier: () => multiplier }, BigInt(i)),
      proverGasUsed
    }
    return parent.proverPrice
  })
}

const fifty = Array(50).fill(full)

it("FM-2: without demand, full blocks keep the floor times the multiplier", () => {
  assert.isTrue(pricesOf(fifty, {}).at(-1) > 300n * floor)
  assert.deepStrictEqual(pricesOf(fifty, { demand: false, multiplier: 1_250_000n }), Array(50).fill(floor * 5n / 4n))
})

it("FM-2: neither demand nor the multiplier passes the ceiling, and the price leaves it after one empty block", () => {
  const ceiling = 10n * floor
  const prices = pricesOf([...fifty, 0n, 0n], { ceiling })
  assert.deepStrictEqual(prices.slice(25, 51), Array(26).fill(ceiling))
  assert.closeTo(Number(prices[51]) / Number(ceiling), 1 / 1.125, 0.001)
  assert.deepStrictEqual(pricesOf([0n], { ceiling, multiplier: 16_000_000n }), [ceiling])
})

it("FM-2: without demand, a backlog raises the price only while it lasts", () => {
  const prices = pricesOf(fifty, { demand: false, backlog: true, overdue: (time) => time < 10n ? 100n * full : 0n })
  assert.isTrue(prices[10] > 3n * floor)
  assert.strictEqual(prices.at(-1), floor)
})
