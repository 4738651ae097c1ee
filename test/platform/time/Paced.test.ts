import { assert, it } from "@effect/vitest"
import { Clock, Effect, Queue } from "effect"
import { TestClock } from "effect/testing"
import { paced } from "../../../src/platform/time/Paced.ts"

it.effect("a rare signal acts at once, and signals within the pause act once at its end", () =>
  Effect.gen(function*() {
    const signals = yield* Queue.sliding(1)
    const times = []
    yield* Effect.forkChild(paced(signals, 250, Effect.map(Clock.currentTimeMillis, (now) => void times.push(now))))
    for (const wait of [10, 10, 980, 1_000]) {
      yield* Queue.offer(signals, undefined)
      yield* TestClock.adjust(wait)
    }
    assert.deepStrictEqual(times, [0, 250, 1_000])
  }))
