import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { parseGwei } from "viem/utils"
import { confirmPrices } from "../../src/cli/terms/consent.ts"
import { defaultParameters } from "../../src/domain/contracts/ProtocolParameters.ts"

/** Converts a floor and a ceiling in gwei into terms. */
const termsOf = ([floor, ceiling]) => {
  return { blockGas: 1_000_000, floor: parseGwei(`${floor}`), ceiling: ceiling && parseGwei(`${ceiling}`) }
}

/** The age bonus is safe from a floor of 2 gwei on. */
const parameters = { ...defaultParameters, bonusCap: parseGwei("400000") }
const price = (gwei) => `--accept-price "${gwei} gwei"`
const ceiling = (gwei) => `--accept-ceiling "${gwei} gwei"`

it.effect.each([
  ["a hundredfold price and ceiling need no flag", [300, 800], {}, undefined],
  ["a higher price needs its flag", [301, 800], {}, price(301)],
  ["a flag with another price does not accept it", [301, 800], { prices: [parseGwei("300")] }, price(301)],
  ["a ceiling that rises with the price needs no flag", [600, 1_600], { prices: [parseGwei("600")] }, undefined],
  ["a ceiling that rises further needs its flag", [600, 1_601], { prices: [parseGwei("600")] }, ceiling(1601)],
  ["a ceiling that alone rises over a hundredfold needs its flag", [3, 801], {}, ceiling(801)],
  ["that flag accepts the ceiling", [3, 801], { ceilings: [parseGwei("801")] }, undefined],
  ["the ceiling's removal needs its flag", [3], {}, "--accept-ceiling none"],
  ["that flag accepts the removal", [3], { ceilings: ["none"] }, undefined],
  ["a lower price that adds no risk needs no flag", [2, 8], {}, undefined],
  ["a lower price that makes the age bonus unsafe needs its flag", [1, 4], {}, price(1)],
  ["that risk needs no flag on a development chain", [1, 4], { chainId: 31_337 }, undefined]
])("from a price of 3 gwei with a ceiling of 8 gwei, %s", ([, after, { chainId = 1, ...flags }, expected]) => {
  const join = { chainId, rollup: { parameters } }
  const consent = { prices: [], ceilings: [], ...flags }
  return Effect.map(
    Effect.result(confirmPrices(join, [termsOf([3, 8]), termsOf(after)], consent, true)),
    ({ failure }) => expect(failure?.message.replace(/^the terms were not changed.* add /, "")).toBe(expected)
  )
})
