import { assert, it } from "@effect/vitest"
import { Effect, Layer, Logger } from "effect"
import { TestClock } from "effect/testing"
import * as ShardLog from "../../../src/prover/cluster/ShardLog.ts"

/** The seconds at which the log shows a warning that effect/cluster gives at these seconds. */
const shownOf = Effect.fnUntraced(function*(seconds) {
  const shown = []
  const logger = Logger.make(({ date, logLevel }) => void (logLevel === "Warn" && shown.push(date.getTime() / 1_000)))
  const warn = Effect.annotateLogs(Effect.logWarning("Could not read messages from storage"), {
    module: "effect/cluster/Sharding"
  })
  yield* Effect.forEach(seconds, (second) => Effect.andThen(TestClock.setTime(1_000 * second), warn)).pipe(
    Effect.provide(Layer.provide(ShardLog.layer, Logger.layer([logger])))
  )
  return shown
})

it.effect("a cluster's warning reaches the log once it has recurred for 30 seconds, and then once a minute", () =>
  Effect.map(
    shownOf(Array.from({ length: 160 }, (_, second) => second)),
    (shown) => assert.deepStrictEqual(shown, [30, 90, 150])
  ))

it.effect("the short warnings of hosts that join stay hidden", () =>
  Effect.map(shownOf([0, 1, 9, 100, 101, 120, 300]), (shown) => assert.isEmpty(shown)))
