import { expect, it } from "vitest"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { priceAhead, priceAheadAt } from "../../../src/domain/fees/PriceAhead.ts"
import { Earnings } from "../../../src/domain/planning/pay/Earnings.ts"

const newest = { proverPrice: 160n, signalMultiplier: 1_600_000n }

it("OC-3: a vote counts before a header has it, up to the ceiling, and a header counts even above that", () => {
  expect(priceAhead(newest, 2_560_000n, 400n)).toBe(256n)
  expect(priceAhead(newest, 8_000_000n, 400n)).toBe(400n)
  expect(priceAhead({ ...newest, proverPrice: 900n }, 8_000_000n, 400n)).toBe(900n)
  expect(priceAhead({ ...newest, signalMultiplier: 0n }, 8_000_000n)).toBe(160n)
})

it("OC-3: a vote decays", () => {
  const news = { newest, raise: { epoch: 0n, multiplier: 4_000_000n } }
  expect([0n, 2n, 99n].map((hours) => priceAheadAt(3_600n * hours, news, { signal: defaultParameters }))).toEqual([
    400n,
    360n,
    160n
  ])
})

it("OC-3: an underpriced block is proven only if the price ahead pays, and never in another prover's place", () => {
  const blocks = {
    tip: () => 0,
    at: (number) => ({ number, proverFees: 1_000n, proverGas: 10n }),
    substitutes: (number) => number === 2
  }
  const earnings = new Earnings(
    { shares: defaultParameters.shares, bonus: defaultParameters, mergeWork: false },
    blocks
  )
  const skips = (priceAhead, number = 1) =>
    Object.assign(earnings, { reservationPrice: 300n, priceAhead }).passesOver(number) !== undefined
  expect([skips(undefined), skips(399n), skips(400n), skips(400n, 2)]).toEqual([true, true, false, true])
  expect(earnings.unpledgedPay(1)).toBe(750n)
})
