import { readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { faultOfEvmSchedule } from "../../../src/rollup/sources/CallCounter.ts"
import { cappedRates, rateWarnings } from "../../../src/rollup/sources/RateCap.ts"

const measured = (program) =>
  JSON.parse(readFileSync(`examples/sp1/programs/${program}/schedule.json`, "utf8")).surcharges

it("caps the rates of precompiles and bulk calls, and keeps the others", () => {
  const { L1_RECEIPT_KIB, SHA256, ...others } = cappedRates(measured("op-evm"))
  expect([L1_RECEIPT_KIB, SHA256]).toEqual([measured("op-evm").L1_RECEIPT_KIB, 2])
  expect(new Set(Object.values(others))).toEqual(new Set([3]))
  expect(faultOfEvmSchedule(cappedRates(measured("evm")))).toBeUndefined()
})

it("warns only of rates that a failing call can draw", () => {
  expect(rateWarnings({ MODEXP: 5, BULK_CALLS: 33 })).toEqual([expect.stringMatching(/34 times.*--schedule capped/)])
  expect([undefined, { L1_RECEIPT_KIB: 99 }, cappedRates(measured("op-evm"))].flatMap(rateWarnings)).toEqual([])
})
