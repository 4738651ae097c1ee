import { expect, it } from "vitest"
import { configured } from "../../../bench/market/configured.ts"
import { usualSetting } from "../../../bench/market/usual.ts"
import { cureOf } from "../../../src/domain/Condition.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { withFloor } from "../../../src/laboratory/market/Variants.ts"
import { addedRisks, draftWarnings, incentiveRisks } from "../../../src/rollup/config/Incentives.ts"
import { worstDayFacts } from "../../../src/rollup/forecast/WorstDay.ts"
import { conditionsOf } from "../../../src/rollup/watch/RollupConditions.ts"
import { config, summaryOf } from "../watch/readings.ts"

const { terms, workload } = marketOf(configured(usualSetting(1), true))
const { blockGas, parameters, price } = terms

it("the defaults are no risk, and each unsafe value is one", () => {
  const risks = (change) =>
    [...incentiveRisks({ ...parameters, ...change }, { ...price, blockGas, ...change })].map(({ subject }) => subject)
  expect(risks({ schedule: { MODEXP: 3, L1_RECEIPT_KIB: 9_000 } })).toEqual([])
  expect(risks({ schedule: { MODEXP: 5 } })).toEqual(["the gas schedule"])
  expect(risks({ ceiling: undefined })).toEqual(["the price ceiling"])
  expect(risks({ bonusCap: price.floor * BigInt(blockGas) })).toEqual(["the age bonus"])
})

it("a new deployment with unsafe values learns what to write", () => {
  expect(draftWarnings({ ...terms, source: {} })).toEqual([])
  const unsafe = {
    parameters: { ...parameters, bonusCap: 7n * 10n ** 15n },
    price: { floor: 10n ** 6n },
    blockGas: 1e9
  }
  for (const source of [{}, undefined]) {
    expect(draftWarnings({ ...unsafe, source }).join()).toMatch(
      /write `price.ceiling` "0.004 gwei".*write `parameters.bonusCap` "0.0001 ETH"/
    )
  }
})

it.each([
  ["a higher floor and ceiling", { floor: 2n * price.floor, ceiling: 2n * price.ceiling }, []],
  ["a lower ceiling", { ceiling: price.floor }, []],
  ["only a higher floor", { floor: 3n * price.floor }, []],
  ["only a lower floor", { floor: price.floor / 10n }, ["limits no vote", "the age bonus"]],
  ["a ceiling in the wrong unit", { ceiling: 10n ** 9n * price.ceiling }, ["limits no vote"]],
  ["no ceiling", { ceiling: undefined }, ["there is none"]]
])("a change of terms to %s warns of the risks that it adds", (_, change, words) => {
  const after = { ...price, blockGas, ...change }
  const added = addedRisks(parameters, { ...price, blockGas }, after).map(({ problem, subject }) =>
    `${subject}: ${problem}`
  )
  expect(added).toEqual(words.map((word) => expect.stringContaining(word)))
  expect(addedRisks(parameters, after, after)).toEqual([])
})

it("the ceiling is four floors, also after the simulator has advised another floor", () => {
  expect(price.ceiling).toBe(4n * price.floor)
  expect(withFloor(price, 10n * price.floor).ceiling).toBe(40n * price.floor)
})

it("the worst day has full blocks at the highest rate and the ceiling, and refunds at the highest base fee", () => {
  const worst = (gasLimit, ceiling, baseFee = 1n) => {
    const plan = {
      terms: { ...terms, price: { floor: ceiling, ceiling } },
      workload: { ...workload, traffic: { ...workload.traffic, gasLimit } },
      schedule: { MODEXP: 3, SHA256: 2 },
      gasPrice: { baseFee, priorityFee: 0n }
    }
    return [...worstDayFacts(plan)].at(-1)[1]
  }
  const fees = 43_200 * 90e6 * 4 * 1e6 / 1e18
  expect(parseFloat(worst(90e6, 2_000_000n)) - parseFloat(worst(90e6, 1_000_000n))).toBeCloseTo(fees, 1)
  expect(parseFloat(worst(90e6, 1_000_000n))).toBeGreaterThan(fees + 50)
  expect(worst(90e6, 1_000_000n, 10n ** 10n)).toBe(worst(90e6, 1_000_000n))
  expect(worst(undefined, 1n)).toBe("unknown")
})

it("a vote beyond the ceiling tells the team what to change", () => {
  const alarmAt = (multiplier, ceiling) =>
    conditionsOf(summaryOf({ multiplier }), { ...config, price: { floor: 10n, ceiling } }).find(({ _tag }) =>
      _tag === "PriceAtCeiling"
    )
  expect(cureOf(alarmAt(6_500_000n, 40n))).toMatch(
    /terms change --price PRICE --ceiling PRICE.*without `work.reservationPrice`/
  )
  expect([alarmAt(4_000_000n, 40n), alarmAt(6_500_000n, 80n), alarmAt(8_000_000n)]).toEqual([
    undefined,
    undefined,
    undefined
  ])
})
