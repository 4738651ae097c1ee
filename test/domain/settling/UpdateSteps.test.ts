import { assert, describe, it } from "@effect/vitest"
import { stepsOf } from "../../../src/domain/settling/UpdateSteps.ts"

describe("the steps of an update", () => {
  it("share the whole time, without what is unknown and what was over before", () => {
    const steps = stepsOf(1_000, [
      { step: "proving", at: 5_000 },
      { step: "checkpoint", at: 3_000 },
      { step: "race", at: null },
      { step: "L1", at: 11_000 }
    ])
    assert.deepStrictEqual(steps, [
      { step: "proving", milliseconds: 4_000 },
      { step: "checkpoint", milliseconds: 0 },
      { step: "L1", milliseconds: 6_000 }
    ])
  })
})
