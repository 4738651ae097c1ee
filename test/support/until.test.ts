import { assert, expect, it } from "@effect/vitest"
import { Cause, Clock, Effect } from "effect"
import { runVirtual } from "../../src/laboratory/VirtualTime.ts"
import { until } from "./until.ts"

const run = (waiting) => runVirtual(waiting, { seed: "until" })

it("asks again after a failure, and returns the answer that holds", async () => {
  const question = Effect.filterOrFail(Clock.currentTimeMillis, (now) => now > 200)
  expect((await run(until("a second is over", question, { holds: (now) => now >= 1_000 }))).value).toBe(1_000)
})

it.each([
  [() => 0, "waited 2s until it rains, but the last answer was 0"],
  [Effect.fail("no sky"), "waited 2s until it rains, but the last question failed: 'no sky'"],
  [Effect.never, "waited 2s until it rains, but no answer came"],
  [() => assert.fail("it snows"), "it snows"]
])("says why it gave up: %#", async (question, message) => {
  expect(Cause.squash((await run(until("it rains", question, { within: "2 seconds" }))).cause).message).toBe(message)
})
