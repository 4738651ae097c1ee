import { expect, it } from "vitest"
import { assumedSpeed } from "../../../src/domain/source/Sizing.ts"
import { reviewWorstCase } from "../../../src/rollup/forecast/WorstFacts.ts"

const stated = { ...assumedSpeed, timeLimit: 3_600_000, costliest: { gas: 50, proverGas: 4 } }

const review = (speed, hasSchedule, { blockGas = 1e9, firstBlockGas = blockGas, gasLimit = 45e6 } = {}) => {
  const { facts, warnings } = reviewWorstCase({ speed, traffic: { gasLimit } }, { blockGas, firstBlockGas, hasSchedule })
  return [...facts.map((fact) => fact.join(" ")), ...warnings]
}

it("names the costliest block, and a batch that no attempt finishes without a schedule", () => {
  expect(review(stated, false)).toEqual([
    "costliest block 26 min for one worker: 45 million gas at 50 times the usual work; within the time limit",
    expect.stringMatching(/^costliest batch 9 h 5\d min because no schedule counts costly work; beyond every time limit$/),
    expect.stringMatching(/settlement could stop there.*lower `blockGas`, or adopt a schedule/)
  ])
  expect(review(stated, true).slice(1)).toEqual([expect.stringMatching(/^costliest batch 47 min .*; within the time limit$/)])
})

it("lets a block's time limit grow with its prover gas", () => {
  const large = { gasLimit: 900e6 }
  expect(review(stated, true, large)[0]).toMatch(/^costliest block 8 h .*; within the time limit$/)
  expect(review(stated, false, large).at(-1)).toContain("lower the L2's gas limit")
  expect(review(stated, true, { ...large, firstBlockGas: 1e11 })[0], "nodes keep the first terms").toContain("beyond every time limit")
  expect(review({ ...stated, timeLimit: 1_000_000 }, true)[1]).toContain("only at attempt 3")
})

it("says what it assumes, and warns only of limits that a manifest states", () => {
  expect(review(assumedSpeed, false)).toEqual([expect.stringMatching(/an assumed \d+ times the usual work$/), expect.stringMatching(/costly work$/)])
  expect(reviewWorstCase({ speed: stated, traffic: {} }, { blockGas: 1e9 })).toEqual({ facts: [], warnings: [] })
})
