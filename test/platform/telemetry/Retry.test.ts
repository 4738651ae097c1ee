import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Logger, Option, Stream } from "effect"
import { TestClock } from "effect/testing"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { retry, retryForever, retryStream } from "../../../src/platform/telemetry/Retry.ts"

const active = Effect.flatMap(Alarms, ({ changes }) => Stream.runHead(changes)).pipe(
  Effect.map((alarms) => Option.getOrThrow(alarms).map(({ message }) => message))
)

/** A server that refuses until `isUp`, and notes the time of each request. */
const server = () => {
  const state = { isUp: false, askedAt: [] }
  const ask = Effect.flatMap(Clock.currentTimeMillis, (now) => {
    state.askedAt.push(now)
    return state.isUp ? Effect.succeed("answer") : Effect.fail(new Error(`refusal ${state.askedAt.length}`))
  })
  return { state, ask }
}

const options = { what: "ask the server", pause: "10 seconds" }

describe("retry", () => {
  it.effect("doubles the pause up to the longest, and fails with the last error", () =>
    Effect.gen(function*() {
      const { ask, state } = server()
      const pause = { first: "1 second", longest: "5 seconds" }
      const fiber = yield* Effect.forkChild(Effect.flip(retry(ask, { ...options, pause, times: 4 })))
      yield* TestClock.adjust("1 minute")
      assert.strictEqual((yield* Fiber.join(fiber)).message, "refusal 5")
      assert.deepStrictEqual(state.askedAt, [0, 1_000, 3_000, 7_000, 12_000])
    }))

  it.effect("does not repeat after an error that cannot pass", () =>
    Effect.gen(function*() {
      const { ask } = server()
      assert.strictEqual((yield* Effect.flip(retry(ask, { ...options, while: () => false }))).message, "refusal 1")
    }))

  it.effect("raises an alarm with the last error after a minute, and ends it with the success", () =>
    Effect.gen(function*() {
      const { ask, state } = server()
      const fiber = yield* Effect.forkChild(retryForever(ask, options))
      yield* TestClock.adjust("59 seconds")
      assert.deepStrictEqual(yield* active, [])
      yield* TestClock.adjust("11 seconds")
      assert.deepStrictEqual(yield* active, ["the node cannot ask the server: refusal 8"])
      state.isUp = true
      yield* TestClock.adjust("10 seconds")
      assert.strictEqual(yield* Fiber.join(fiber), "answer")
      assert.deepStrictEqual(yield* active, [])
    }).pipe(Effect.provide(Alarms.layer)))

  it.effect("keeps the alarm until the last of several loops is interrupted", () =>
    Effect.gen(function*() {
      const alarm = () => ({ _tag: "L1Unavailable", reason: "L1 is down" })
      const loop = Effect.forkChild(retryForever(server().ask, { ...options, alarm }))
      const first = yield* loop
      const second = yield* loop
      yield* TestClock.adjust("2 minutes")
      yield* Fiber.interrupt(first)
      assert.deepStrictEqual(yield* active, ["L1 is down"])
      yield* Fiber.interrupt(second)
      assert.deepStrictEqual(yield* active, [])
    }).pipe(Effect.provide(Alarms.layer)))

  it.effect("writes to the log where there are no alarms, every ten minutes", () =>
    Effect.gen(function*() {
      const lines = []
      const { ask, state } = server()
      const logger = Logger.layer([Logger.make(({ message }) => lines.push(String(message)))])
      yield* Effect.forkChild(Effect.provide(retryForever(ask, options), logger))
      yield* TestClock.adjust("15 minutes")
      state.isUp = true
      yield* TestClock.adjust("10 seconds")
      assert.deepStrictEqual(lines, [
        "cannot ask the server, and keeps trying: refusal 7",
        "cannot ask the server, and keeps trying: refusal 67",
        "no longer waits to ask the server"
      ])
    }))

  it.effect("starts a stream again, and ends the alarm with its first element", () =>
    Effect.gen(function*() {
      const { ask, state } = server()
      const stream = Stream.concat(Stream.fromEffect(ask), Stream.never)
      const pause = { first: "10 seconds", longest: "30 seconds" }
      yield* Effect.forkChild(Stream.runDrain(retryStream(stream, { ...options, pause })))
      yield* TestClock.adjust("1 minute")
      assert.deepStrictEqual(state.askedAt, [0, 10_000, 30_000, 60_000])
      assert.deepStrictEqual(yield* active, ["the node cannot ask the server: refusal 4"])
      state.isUp = true
      yield* TestClock.adjust("30 seconds")
      assert.deepStrictEqual(yield* active, [])
    }).pipe(Effect.provide(Alarms.layer)))
})
