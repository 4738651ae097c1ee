import { expect, it } from "vitest"
import { explainObstacle, Obstacle } from "../../../src/domain/outbox/Obstacle.ts"
import { throughJson } from "./json.ts"

it.each([
  [
    "a held transaction",
    { _tag: "Held", subject: "the update to block 6", hold: { _tag: "AnotherFirst", subject: "the claim" } },
    "the update to block 6 waits: the claim is on its way"
  ],
  ["a failure", { _tag: "Failed", error: "L1Unavailable", message: "no answer" }, "no answer"]
])("ND-5: the status describes %s, and the API carries all of its fields", (_, obstacle, text) => {
  expect(explainObstacle(obstacle)).toBe(text)
  expect(throughJson(Obstacle, obstacle)).toEqual(obstacle)
})
