// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { refusals, successes } from "./Coverage.ts"
import { described, differential } from "./Differential.ts"

// `npm run -s differential` plays as many histories as it is told to.
describe("the contracts and the pure settlement", () => {
  it.live("CP-1, CP-2, CP-3, CP-4, CP-5, CP-7, ST-1, ST-2, ST-3, ST-4, ST-5, ST-6, ST-7, ST-13, RW-1, RW-2, RW-3, RW-4, RW-5, RW-6, RW-7, RW-11, RW-12, RW-13, RW-14, FM-3, FM-7: agree on every call, event and word", () =>
    Effect.gen(function*() {
      const { calls, coverage, failure } = yield* differential({
        histories: 84,
        events: 60,
        seed: "3",
        progress: () => {}
      })
      if (failure !== undefined) assert.fail(described(failure))
      assert.strictEqual(calls, 5_040)
      // Each seed misses a few of the rare refusals; the long run meets them all.
      const missing = coverage.missing([...successes, ...refusals])
      assert.isAtMost(missing.length, 5, missing.join(", "))
    }).pipe(Effect.scoped))
})
