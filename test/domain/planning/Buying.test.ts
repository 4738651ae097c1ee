import { expect, test } from "vitest"
import {
  reserveAssemblyCost,
  budgetLacks,
  leastCost,
  redundantCost,
  whyNotBuy
} from "../../../src/domain/planning/pay/Buying.ts"

const price = (kind, block, gas, cost, age = 0) => ({ kind, block, gas, cost, age })
const pricesOf = (asked, more) => ({ left: 1_000n, atLoss: false, asked, ...more })
const block = (number, gas) => ({ kind: "block", block: number, gas })
const whyNotStart = (prices, product, worth) =>
  whyNotBuy(reserveAssemblyCost(prices), leastCost(prices, product), worth)

test("OC-8: a guess errs low, so that an empty block or an odd one stops no other", () => {
  const prices = pricesOf([price("block", 7, 100n, 900n), price("block", 6, 100n, 50n)])
  expect([block(7, 100n), block(8, 100n), block(8, 50n), block(8, 400n)].map((each) => leastCost(prices, each)))
    .toEqual([900n, 50n, 25n, 50n])
})

test("OC-8: a price that stops all purchases is forgotten after ten minutes", () => {
  const whyAt = (age, more) => whyNotStart(pricesOf([price("block", 6, 1n, 5n, age)], more), block(6, 1n), 3n)
  expect([whyAt(599_000), whyAt(600_000), whyAt(0, { atLoss: true })]).toEqual([
    { _tag: "TooDear", cost: 5n, worth: 3n },
    undefined,
    undefined
  ])
})

test("OC-8: blocks leave room in the budget for the final proof", () => {
  const prices = pricesOf([price("block", 6, 1n, 5n), price("submission", 4, 0n, 8n)], { left: 12n })
  expect(whyNotStart(prices, block(7, 1n), 9n)).toEqual({ _tag: "OverBudget", cost: 5n, left: 4n })
  expect([budgetLacks(prices), budgetLacks({ ...prices, left: 13n })]).toEqual([{ cost: 13n, left: 12n }, undefined])
})

test("OC-8, RW-4: a turn has a cost only once the price of each kind of proof is known", () => {
  const asked = [price("block", 6, 10n, 5n), price("merge", 6, 0n, 2n), price("submission", 4, 0n, 8n)]
  expect([asked, asked.slice(1)].map((known) => redundantCost(pricesOf(known), [10n, 20n], 3))).toEqual([
    5n + 10n + 6n + 8n,
    undefined
  ])
})
