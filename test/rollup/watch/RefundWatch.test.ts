import { expect, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { TestClock } from "effect/testing"
import { RefundWatch } from "../../../src/rollup/watch/RefundWatch.ts"

it.effect("checks the refund hourly, sooner after a failure, and at once after an upgrade", () =>
  Effect.gen(function*() {
    const answers = [
      Effect.succeed({ gas: 1n }),
      Effect.fail(new Error("L1 is down")),
      Effect.succeed({ gas: 2n }),
      Effect.undefined
    ]
    const remembered = []
    const observed = []
    const alarms = { observe: (_, found) => Effect.sync(() => observed.push(found?.gas)) }
    const watch = new RefundWatch(
      (before) => (remembered.push(before?.gas), answers.shift()),
      alarms,
      Duration.hours(1)
    )
    for (const [minutes, stateUpdate, left] of [
      [0, "0x1", 3],
      [59, "0x1", 3],
      [1, "0x1", 2],
      [10, "0x1", 1],
      [0, "0x2", 0]
    ]) {
      yield* TestClock.adjust(Duration.minutes(minutes))
      yield* watch.check(stateUpdate)
      expect(answers).toHaveLength(left)
    }
    expect(observed).toEqual([1n, 2n, undefined])
    expect(remembered).toEqual([undefined, 1n, 1n, undefined])
  }))
