import { assert, describe, it } from "@effect/vitest"
import { rightOf, settlingMilestones, stepsOf } from "../../../src/domain/settling/UpdateSteps.ts"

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

describe("the waits of a led run", () => {
  const lead = { leader: "leader", deputy: { prover: "deputy", from: 240n }, lastBlock: 8, endsAt: 270n }
  const leader = ["waiting for the leader", 240]

  it.each([
    ["leader", 20, null, "leader", [["proving and getting onto L1", 20]]],
    ["deputy", 252, null, "deputy", [leader, ["proving and getting onto L1", 12]]],
    ["deputy", 252, 241, "deputy", [leader, ["preparing the update", 1], ["getting onto L1", 11]]],
    ["other", 290, 275, "race", [
      leader,
      ["waiting for the deputy", 30],
      ["waiting in the race", 5],
      ["getting onto L1", 15]
    ]]
  ])("the %s settles after %i s, and has signed at %s", (submitter, included, signed, right, expected) => {
    const settlement = { submitter, includedAt: 1_000 * included, signedAt: signed && 1_000 * signed, lead }
    const steps = stepsOf(0, settlingMilestones(settlement)).map((
      { milliseconds, step }
    ) => [step, milliseconds / 1_000])
    assert.deepStrictEqual([rightOf(settlement), steps], [right, expected])
  })
})
