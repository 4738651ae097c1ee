import { expect, it } from "vitest"
import { redundancyRate } from "../../../src/domain/fees/RedundancyRate.ts"
import { shareText } from "../../../src/domain/ShareText.ts"

const hour = 3_600_000
const usual = {
  prize: 50n,
  gasCost: 200n,
  provingCost: 400n,
  provenPart: 1,
  updateInterval: hour / 6,
  window: hour,
  rollover: true
}

it.each([
  ["all shares are spent on proofs that just pay", {}, 50 / 750],
  ["every update gets a proof if its own shares pay for it", { prize: 600n }, 1],
  ["just below that, only one update in a window does", { prize: 599n }, 1 / 6],
  ["without rollover, none does", { prize: 599n, rollover: false }, 0],
  ["a holder that proves half of the blocks pays all of the gas", { prize: 600n, provenPart: 0.5, rollover: false }, 0],
  ["rare updates each take what has rolled over", { updateInterval: 3 * hour }, 50 / 625],
  ["no holder proves without time for a block", { provenPart: 0 }, 0],
  ["or without a prize, even for free", { prize: 0n, gasCost: 0n, provingCost: 0n }, 0]
])("RW-12: %s", (_, change, share) => expect(redundancyRate({ ...usual, ...change })).toBeCloseTo(share, 6))

it("a share is printed as none or all only if it is", () => {
  expect([0, 2e-15, 0.0004, 0.074, 0.999, 1].map(shareText)).toEqual([
    "0 %",
    "< 0.01 %",
    "0.04 %",
    "7 %",
    "99 %",
    "100 %"
  ])
})
