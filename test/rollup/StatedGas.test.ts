import { Effect } from "effect"
import { expect, it } from "vitest"
import { builtInSystems } from "../../src/domain/BuiltInSystems.ts"
import { measureRefunds } from "../../src/rollup/refund/Refunds.ts"

const parameters = { market: { refundMaxBaseFee: 10n ** 11n, updateBlocks: 8, minPot: 0n } }

const warningAbout = (gas) => {
  const options = { parameters, systems: [builtInSystems.groth16], checkpointInterval: 4, gas }
  return Effect.runSync(measureRefunds(options))[0].warning
}

it("RW-11: stated gas gets a warning if it does not cover an update, or fits no transaction", () => {
  expect(warningAbout({ update: 450_000, block: 60_000 })).toBeUndefined()
  expect(warningAbout({ update: 100_000, block: 1_000 })).toMatch(/stop settling/)
  expect(warningAbout({ update: 28_000_000, block: 60_000 })).toMatch(/allows a transaction/)
})
