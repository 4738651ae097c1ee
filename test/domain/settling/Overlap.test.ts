import { expect, it } from "vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { tooFewOf } from "../../../src/domain/settling/Overlap.ts"

it.each([
  ["half of its blocks without a fund", 0n, [0, 1, 3, 8]],
  ["three quarters of its blocks with a fund", 1n, [0, 1, 5, 12]]
])("ST-1: an overtaken update is not verified for up to %s, rounded down", (_, refundMaxBaseFee, tooFew) => {
  const market = { ...noMarketRules, refundMaxBaseFee }
  expect([1, 2, 7, 16].map((blocks) => tooFewOf({ market }, blocks))).toEqual(tooFew)
})
