import { Duration, Effect } from "effect"
import { expect, it } from "vitest"
import { statedOrExpectedGas } from "../../../src/domain/fees/ReceiptGas.ts"
import { assumedSpeed, deriveSizes } from "../../../src/domain/source/Sizing.ts"
import { Costliest } from "../../../src/domain/source/WorstCase.ts"
import { decodeConfiguration } from "../../../src/platform/config/ConfigurationFile.ts"
import { stallWarnings } from "../../../src/rollup/forecast/Stall.ts"
import { reviewWorstCase } from "../../../src/rollup/forecast/WorstFacts.ts"

const stated = { ...assumedSpeed, timeLimit: 3_600_000, costliest: { gas: 50, proverGas: 4 } }

const review = (speed, hasSchedule, { blockGas = 1e9, firstBlockGas = blockGas, gasLimit = 45e6 } = {}) => {
  const schedule = hasSchedule ? { MODEXP: 3 } : undefined
  const { facts, warnings } = reviewWorstCase({ speed, traffic: { gasLimit } }, { blockGas, firstBlockGas, schedule })
  return [...facts.map((fact) => fact.join(" ")), ...warnings]
}

it("names the costliest block, and a batch that no attempt finishes without a schedule", () => {
  expect(review(stated, false)).toEqual([
    "costliest block 26 min for one worker: 45 million gas at 50 times the usual work; within the time limit",
    expect.stringMatching(
      /^costliest batch 9 h 5\d min because no schedule counts costly work; beyond every time limit$/
    ),
    expect.stringMatching(/settlement could stop there.*lower `blockGas`, or adopt a schedule/)
  ])
  expect(review(stated, true).slice(1)).toEqual([
    expect.stringMatching(/^costliest batch 47 min .*; within the time limit$/)
  ])
})

it("lets a block's time limit grow with its prover gas", () => {
  const large = { gasLimit: 900e6 }
  expect(review(stated, true, large)[0]).toMatch(/^costliest block 8 h .*; within the time limit$/)
  expect(review(stated, false, large).at(-1)).toContain("lower the L2's gas limit")
  expect(review(stated, true, { ...large, firstBlockGas: 1e11 })[0], "nodes keep the first terms").toContain(
    "beyond every time limit"
  )
  expect(review({ ...stated, timeLimit: 1_000_000 }, true)[1]).toContain("only at attempt 3")
})

it("says what it assumes, and warns only of limits that a manifest states", () => {
  expect(review(assumedSpeed, false)).toEqual([
    expect.stringMatching(/an assumed \d+ times the usual work$/),
    expect.stringMatching(/costly work$/)
  ])
})

it("needs no gas limit to warn of a batch whose work is measured", () => {
  const reviewOf = (speed) => reviewWorstCase({ speed, traffic: {} }, { blockGas: 1e9, firstBlockGas: 1e9 })
  expect(reviewOf(stated)).toEqual({
    facts: [],
    warnings: [expect.stringMatching(/9 h 5\d min.*Set `timeouts.prove`.*lower `blockGas`/)]
  })
  expect(reviewOf({ ...stated, costliest: undefined })).toEqual({ facts: [], warnings: [] })
})

it("advises only what shortens the costliest batch", () => {
  expect(review(stated, false, { gasLimit: 150e6 }).at(-1)).toContain(
    "lower the L2's gas limit and `blockGas`, or adopt"
  )
  expect(review(stated, false, { gasLimit: 150e6, blockGas: 95e6, firstBlockGas: 150e6 }).at(-1)).toContain(
    "gas limit, or adopt"
  )
  const uncounted = { ...stated, costliest: { gas: 42, proverGas: 42 } }
  expect(review(uncounted, false).at(-1)).toMatch(/or lower `blockGas`$/)
})

it("counts the work that a capped rate leaves unpaid", () => {
  expect(review({ ...stated, measuredRates: { MODEXP: 3 } }, true)[1]).toContain("47 min")
  expect(review({ ...stated, measuredRates: { MODEXP: 47 } }, true)[1], "48 / 4 times the work").toContain("2 h 22 min")
})

const stallOf = (speed, { gasLimit, schedule, ...given }) => {
  const system = { id: "stand-in", maxBlocks: 64, merges: true }
  const gas = statedOrExpectedGas(system, { verifierGas: { update: 280_000 } })
  const workload = { gas, speed, system, traffic: { blockTime: 2_000, gas: [45e6], gasLimit } }
  const sizes = deriveSizes(workload, 3_600_000, given)
  const times = { blockTime: Duration.millis(sizes.blockTime), settleWithin: Duration.hours(1) }
  return stallWarnings({ schedule, workload, terms: { ...sizes, ...times, parameters: { idleFallback: 5 * 3_600 } } })
    .join()
}

it.each([
  ["without a schedule", assumedSpeed, undefined, /for 1[01] h .*, at an assumed 55 times/],
  ["beyond the time limits", stated, undefined, /beyond the nodes' time limits/],
  [
    "under a schedule, after two lost attempts",
    { ...stated, measuredRates: { MODEXP: 47 } },
    { MODEXP: 3 },
    /for 5 h \d min/
  ]
])("names the largest blockGas that settles before turns begin: %s", (_, speed, schedule, words) => {
  const warning = stallOf(speed, { schedule })
  expect(warning).toMatch(words)
  const blockGas = Number(/Add "blockGas": (\d+)/.exec(warning)[1])
  expect(stallOf(speed, { schedule, blockGas })).toBe("")
  expect(stallOf(speed, { schedule, blockGas: blockGas + 10e6 })).toContain("turns begin after 5 h")
})

it("names no blockGas if a single block stalls settlement", () => {
  expect(stallOf(assumedSpeed, { gasLimit: 900e6 })).toContain("No `blockGas` prevents that")
})

it("suggests no amount of gas for a mistyped factor", () => {
  const decoding = decodeConfiguration(Costliest, "schedule.json")({ gas: "eight", proverGas: 2 })
  expect(Effect.runSync(Effect.flip(decoding)).message).toMatch(/^(?![^]*million)[^]*number/)
})
