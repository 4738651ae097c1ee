import { expect, it } from "vitest"
import { SlackEstimator } from "../../../src/domain/planning/SlackEstimator.ts"

/**
 * The seconds for which block 22 can wait when it has just come, if updates have 16 blocks and one comes every 12 s.
 */
const slack = ({ later = 0, patience = 600_000, seen = 22, tip = 16 }) => {
  const filling = new SlackEstimator({ blocksPerUpdate: 16, patience })
  for (let number = 23 - seen; number <= 22; number++) filling.grow(12_000 * number)
  return filling.slackOf(22, { head: 22, tip }, 12_000 * 22 + later) / 1_000
}

it("OC-3: a block can wait for half of the time until its update is full, or is sent anyway", () => {
  expect([slack({}), slack({ tip: 0 }), slack({ tip: 6 }), slack({ patience: 120_000 })]).toEqual([60, 60, 0, 30])
})

it("OC-3: no block can wait while the chain's pace is unknown, or the chain has paused", () => {
  expect([slack({ seen: 5 }), slack({ later: 300_000 })]).toEqual([0, 0])
})
