import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { afterRise, configured } from "../../../bench/market/configured.ts"
import { usualSetting } from "../../../bench/market/usual.ts"
import { run } from "../../../src/laboratory/market/Experiments.ts"

it.effect(
  "with the values that configure writes, a fivefold cost delays no batch by two hours, and the waits end",
  () =>
    Effect.gen(function*() {
      const { longestWait, samples } = yield* run(afterRise(configured(usualSetting(1), false), 11))
      expect(longestWait / 60).toBeLessThan(120)
      // Provers flag until the price covers the blocks that they would skip, so none waits for its bonus any more.
      const late = samples.filter(({ second }) => second > 9.75 * 3_600 && second < 10.75 * 3_600)
      expect(Math.max(...late.map(({ lag }) => lag)) / 60).toBeLessThan(60)
    }),
  60_000
)
