import { describe, expect, it } from "@effect/vitest"
import { Result, Schema } from "effect"
import { parseEther, parseGwei } from "viem"
import {
  bumpFee,
  defaultMaxFeePerGas,
  defaultMaxPriorityFeePerGas,
  explainPrice,
  initialFees,
  isLossLimit,
  priceLimit,
  replacementOffer,
  worthLimit
} from "../../../src/domain/outbox/GasPolicy.ts"

const fees = (maxFeePerGas, maxPriorityFeePerGas) => ({ maxFeePerGas, maxPriorityFeePerGas })
const market = (baseFee, priorityFee) => ({ baseFee, priorityFee })
const stopLoss = (price) => ({ _tag: "StopLoss", price })
const Price = Schema.BigInt.check(Schema.isBetweenBigInt({ minimum: 0n, maximum: 10n ** 12n }))

it("the default limits are the manual's 100 gwei and 5 gwei", () => {
  expect([defaultMaxFeePerGas, defaultMaxPriorityFeePerGas]).toEqual([parseGwei("100"), parseGwei("5")])
})

describe("the highest gas price of an update", () => {
  // The update earns 3 gwei for each gas.
  const gas = 500_000n
  const earned = parseEther("0.0015")
  const policy = { maxFeePerGas: parseGwei("50"), profitableOnly: true }
  const maxLoss = parseEther("0.002")
  const firstPay = parseEther("0.004")
  const affords = (price, loss) => {
    return { _tag: "Earnings", price: parseGwei(price), gas, earned, ...(loss && { maxLoss: parseEther(loss) }) }
  }

  it.each([
    ["allows no loss until it is overdue", { maxLoss }, false, affords("3")],
    ["allows no loss for new payees until it is overdue", {}, false, affords("3"), firstPay],
    ["allows a loss of 0.01 ETH by default", {}, true, affords("23", "0.01")],
    ["adds the cost of new payees to the default loss", {}, true, affords("31", "0.014"), firstPay],
    ["allows the operator's loss", { maxLoss }, true, affords("7", "0.002")],
    ["adds nothing for new payees to the operator's loss", { maxLoss }, true, affords("7", "0.002"), firstPay],
    ["allows no loss if the operator allows none", { maxLoss: 0n }, true, affords("3", "0")],
    ["allows the loss at once without profitableOnly", { profitableOnly: false }, false, affords("23", "0.01")],
    ["is its own just below the stop-loss", { maxFeePerGas: parseGwei("3") + 1n }, false, affords("3")],
    ["is the stop-loss in a tie", { maxFeePerGas: parseGwei("3") }, false, stopLoss(parseGwei("3"))],
    ["never exceeds the stop-loss", { maxLoss: parseEther("1") }, true, stopLoss(parseGwei("50"))]
  ])("%s", (_, change, overdue, bound, payees = undefined) => {
    expect(priceLimit({ ...policy, ...change }, earned, gas, overdue, payees)).toStrictEqual(bound)
  })
})

describe("the highest gas price of a call that must pay", () => {
  it.each([
    ["is its worth per gas, rounded down", 69n, { _tag: "Worth", price: 6n, gas: 10n, worth: 69n }],
    ["is the stop-loss in a tie", 70n, stopLoss(7n)],
    ["never exceeds the stop-loss", 90n, stopLoss(7n)]
  ])("%s", (_, worth, bound) => expect(worthLimit({ maxFeePerGas: 7n }, worth, 10n)).toStrictEqual(bound))
})

describe("the limit on losses", () => {
  it.each([
    ["bounds an update that may make a loss", { _tag: "Earnings", maxLoss: 5n }, true],
    ["bounds an overdue update that may lose 0 wei", { _tag: "Earnings", maxLoss: 0n }, true],
    ["does not bound an update that must still pay", { _tag: "Earnings" }, false],
    ["is not the stop-loss", stopLoss(7n), false]
  ])("%s", (_, bound, expected) => expect(isLossLimit(bound)).toBe(expected))
})

describe("the first fees", () => {
  it.each([
    ["leave room for the base fee to double", 208n, fees(207n, 7n)],
    ["end at the limit", 206n, fees(206n, 7n)],
    ["may just cover the market", 107n, fees(107n, 7n)],
    ["are refused if the limit is below the market", 106n, { price: 107n, bound: stopLoss(106n) }]
  ])("%s", (_, limit, expected) => {
    expect(Result.merge(initialFees(market(100n, 7n), stopLoss(limit)))).toStrictEqual(expected)
  })
})

describe("a fee bump", () => {
  it.each([
    ["adds an eighth", 800n, 900n],
    ["rounds up", 801n, 902n],
    ["raises a fee of 0", 0n, 1n]
  ])("%s", (_, fee, bumped) => expect(bumpFee(fee)).toBe(bumped))
})

describe("the replacement of an offer of 400 wei with a tip of 16 wei", () => {
  const calm = market(100n, 7n)

  it.each([
    ["raises both fees by an eighth", calm, fees(900n, 80n), fees(450n, 18n)],
    ["may reach both limits", calm, fees(450n, 18n), fees(450n, 18n)],
    ["is refused above the price limit", calm, fees(449n, 17n), { price: 450n, bound: stopLoss(449n) }],
    ["is refused above the tip limit", calm, fees(450n, 17n), { price: 18n, bound: { _tag: "Tip", price: 17n } }],
    ["follows a higher base fee", market(300n, 7n), fees(900n, 80n), fees(607n, 18n)],
    ["follows a higher tip", market(100n, 30n), fees(900n, 80n), fees(450n, 30n)],
    ["follows the tip to half of its limit", market(300n, 500n), fees(900n, 80n), fees(640n, 40n)],
    ["follows the base fee to the price limit", market(893n, 7n), fees(900n, 80n), fees(900n, 18n)],
    ["is refused if the market is above it", market(894n, 7n), fees(900n, 80n), { price: 901n, bound: stopLoss(900n) }]
  ])("%s", (_, prices, { maxFeePerGas, maxPriorityFeePerGas }, expected) => {
    const offered = replacementOffer(fees(400n, 16n), prices, stopLoss(maxFeePerGas), maxPriorityFeePerGas)
    expect(Result.merge(offered)).toStrictEqual(expected)
  })
})

it("a replacement's tip never exceeds its fee cap", () => {
  const offered = replacementOffer(fees(8n, 16n), market(1n, 1n), stopLoss(900n), 80n)
  expect(Result.merge(offered)).toStrictEqual(fees(9n, 9n))
})

it.prop(
  "a replacement is at least an eighth higher in both fees, covers the base fee, and obeys the limit",
  [Price, Price, Price, Price, Price],
  ([cap, tip, baseFee, priorityFee, limit]) => {
    const before = fees(cap, tip < cap ? tip : cap)
    const replaced = replacementOffer(before, market(baseFee, priorityFee), stopLoss(limit), limit)
    if (Result.isFailure(replaced)) return
    const { maxFeePerGas, maxPriorityFeePerGas } = replaced.success
    expect(maxFeePerGas <= limit && maxFeePerGas >= baseFee && maxPriorityFeePerGas <= maxFeePerGas).toBe(true)
    expect(maxFeePerGas > cap && 8n * maxFeePerGas >= 9n * cap).toBe(true)
    expect(8n * maxPriorityFeePerGas >= 9n * before.maxPriorityFeePerGas).toBe(true)
  }
)

describe("the message about a gas price of 30 gwei", () => {
  const gas = 1_000_000n
  const earnings = { _tag: "Earnings", gas, earned: parseEther("0.02") }
  const afford = "the 20 gwei that the update can afford: it costs 0.03 ETH, earns"
  const pays = "the 20 gwei at which it still pays: it costs 0.03 ETH, and is worth"
  const patience = "and may make a loss only once patience runs out"

  it.each([
    ["names the stop-loss", { _tag: "StopLoss" }, "the operator's stop-loss of 20 gwei (maxFeePerGas)"],
    [
      "names the maximum tip",
      { _tag: "Tip" },
      "the 20 gwei that the operator gives to block builders at most (maxPriorityFeePerGas)"
    ],
    ["names the patience", earnings, `${afford} 0.02 ETH, ${patience}`],
    [
      "names the maximum loss",
      { ...earnings, maxLoss: parseEther("0.001") },
      `${afford} 0.02 ETH, and may lose at most 0.001 ETH (raise settling.maxLoss to send it)`
    ],
    ["names what a call is worth", { _tag: "Worth", gas, worth: parseEther("0.02") }, `${pays} 0.02 ETH`],
    [
      "gives tiny earnings in the cost's unit",
      { ...earnings, earned: parseGwei("5") },
      `${afford} 0.000000005 ETH, ${patience}`
    ],
    ["gives a tiny worth in the cost's unit", { _tag: "Worth", gas, worth: parseGwei("5") }, `${pays} 0.000000005 ETH`]
  ])("%s", (_, bound, text) => {
    const tooDear = { price: parseGwei("30"), bound: { ...bound, price: parseGwei("20") } }
    expect(explainPrice(tooDear)).toBe(`30 gwei is above ${text}`)
  })
})
