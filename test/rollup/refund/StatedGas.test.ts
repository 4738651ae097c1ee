import { Effect } from "effect"
import { expect, it } from "vitest"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { refundsUnder } from "../../../src/rollup/refund/Refunds.ts"

const parameters = { market: { refundMaxBaseFee: 10n ** 11n, updateBlocks: 8, minPot: 0n } }

const warningAbout = (gas, system = builtInSystems.groth16) => {
  const options = { parameters, systems: [system], checkpointInterval: 4, gas }
  return Effect.runSync(refundsUnder(options, "Osaka"))[0].warning
}

it("RW-11: stated gas gets a warning if it does not cover an update, or fits no transaction", () => {
  expect(warningAbout({ update: 450_000, block: 60_000 })).toBeUndefined()
  expect(warningAbout({ update: 100_000, block: 1_000 })).toMatch(/stop settling/)
  expect(warningAbout({ update: 28_000_000, block: 60_000 })).toMatch(/allows a transaction/)
})

it("RW-11: stated gas gets a warning if it is far above the known gas", () => {
  expect(warningAbout({ update: 4_500_000, block: 600_000 })).toMatch(/never use/)
})

it("RW-11: with an unknown verifier, stated gas must at least cover lignum's contracts", () => {
  const own = { id: "zkvm", maxBlocks: 16, merges: true }
  expect(warningAbout({ update: 450, block: 14 }, own)).toMatch(/takes over .*`market.verifierGas`/)
  expect(warningAbout({ update: 4_500_000, block: 14_000 }, own)).toBeUndefined()
})

it("RW-11: a refund that is prepared for Amsterdam has that fork's booking and storage", () => {
  const led = {
    parameters: { market: { ...parameters.market, leadTime: 600 } },
    systems: [builtInSystems.groth16],
    checkpointInterval: 4
  }
  const refundOf = (more) => Effect.runSync(refundsUnder({ ...led, ...more }, "Osaka"))[0]
  const gas = { update: 500_000, block: 60_000 }
  const [osaka, amsterdam] = [undefined, "Amsterdam"].map((fork) => refundOf({ gas, fork }).figures)
  expect([osaka.updateGas, amsterdam.updateGas]).toEqual([500_000, 500_000])
  const moreForRun = (amsterdam.blockGas - osaka.blockGas) * parameters.market.updateBlocks
  expect(moreForRun).toBeCloseTo((65_000 - 48_000) * 9 / 8, -2)
  expect(refundOf({ fork: "Amsterdam" })).toMatchObject({
    origin: "assumed",
    figures: { updateGas: 524_000, ancestryGas: 194_000 }
  })
})

it("RW-11: a refund for Osaka gets a warning on a chain that has scheduled Amsterdam", () => {
  const options = {
    parameters,
    systems: [builtInSystems.groth16],
    checkpointInterval: 4,
    gas: { update: 600_000, block: 60_000 },
    chainId: 1
  }
  const warningOf = (change, present = "Osaka") =>
    Effect.runSync(refundsUnder({ ...options, ...change }, present))[0].warning
  expect(warningOf({})).toMatch(/^the refund .* 26 January 2027\. Write "fork": "Amsterdam"/)
  expect(warningOf({ gas: { update: 100_000, block: 1_000 } })).toMatch(/stop settling.*Also, the refund/)
  expect([warningOf({ fork: "Amsterdam" }), warningOf({}, "Amsterdam"), warningOf({ chainId: 31_337 })]).toEqual([
    undefined,
    undefined,
    undefined
  ])
})
