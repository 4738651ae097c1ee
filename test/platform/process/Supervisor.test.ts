import { assert, describe, it } from "@effect/vitest"
import { Clock, Deferred, Effect, Exit, Fiber, Ref, type Scope, Stream } from "effect"
import { TestClock } from "effect/testing"
import {
  type Child,
  RestartLimitReached,
  supervise,
  type SupervisorOptions
} from "../../../src/platform/process/Supervisor.ts"

const options: SupervisorOptions = {
  backoff: "1 second",
  maxBackoff: "4 seconds",
  window: "1 minute",
  restartLimit: 3
}

/** A child that notes when it starts and stops, and fails so many times before it stays. */
const noted = (name: string, notes: Ref.Ref<ReadonlyArray<string>>, failures = 0): Child => {
  let left = failures
  const note = (text: string) => Ref.update(notes, (all) => [...all, `${text} ${name}`])
  return {
    name,
    start: Effect.gen(function*() {
      yield* Effect.acquireRelease(note("start"), () => note("stop"))
      return left-- > 0
        ? Effect.andThen(Effect.sleep("100 millis"), Effect.die(new Error(`${name} broke`)))
        : Effect.never
    })
  }
}

const started = (notes: ReadonlyArray<string>, name: string) => notes.filter((note) => note === `start ${name}`).length

describe("ND-1: the supervisor", () => {
  it.effect("starts in order and stops in reverse order", () =>
    Effect.gen(function*() {
      const notes = yield* Ref.make<ReadonlyArray<string>>([])
      yield* Effect.scoped(
        Effect.andThen(supervise([noted("a", notes), noted("b", notes)], options), TestClock.adjust("1 second"))
      )
      assert.deepStrictEqual(yield* Ref.get(notes), ["start a", "start b", "stop b", "stop a"])
    }))

  it.effect("restarts a child at once when the operator asks for it, also one that waits after a failure", () =>
    Effect.gen(function*() {
      const notes = yield* Ref.make<ReadonlyArray<string>>([])
      const supervisor = yield* supervise([noted("a", notes, 1), noted("b", notes)], options)
      yield* TestClock.adjust("150 millis")
      assert.strictEqual((yield* supervisor.status)[0]!.state, "waiting")
      yield* Effect.forEach(["a", "b", "c"], supervisor.restart)
      yield* TestClock.adjust("10 millis")
      const asked = "the operator asked for it"
      assert.deepStrictEqual(yield* supervisor.status, [
        { name: "a", state: "running", restarts: 2, lastFailure: asked },
        { name: "b", state: "running", restarts: 1, lastFailure: asked }
      ])
      yield* TestClock.adjust("1 minute")
      assert.deepStrictEqual(yield* Ref.get(notes), ["start a", "start b", "stop a", "start a", "stop b", "start b"])
    }))

  it.effect("restarts the failed child alone, with backoff", () =>
    Effect.gen(function*() {
      const notes = yield* Ref.make<ReadonlyArray<string>>([])
      const supervisor = yield* supervise([noted("a", notes, 2), noted("b", notes)], options)
      yield* TestClock.adjust("150 millis")
      assert.deepStrictEqual((yield* supervisor.status).map(({ state }) => state), ["waiting", "running"])
      assert.strictEqual(started(yield* Ref.get(notes), "a"), 1)
      yield* TestClock.adjust("1 second")
      assert.strictEqual(started(yield* Ref.get(notes), "a"), 2)
      // The second delay is twice the first.
      yield* TestClock.adjust("1 second")
      assert.strictEqual(started(yield* Ref.get(notes), "a"), 2)
      yield* TestClock.adjust("1100 millis")
      assert.strictEqual(started(yield* Ref.get(notes), "a"), 3)
      assert.strictEqual(started(yield* Ref.get(notes), "b"), 1)
      assert.deepStrictEqual(yield* supervisor.status, [
        { name: "a", state: "running", restarts: 2, lastFailure: "a broke" },
        { name: "b", state: "running", restarts: 0, lastFailure: null }
      ])
    }))

  it.effect("gives up at the restart limit, stops everything, and says why", () =>
    Effect.gen(function*() {
      const notes = yield* Ref.make<ReadonlyArray<string>>([])
      const supervisor = yield* supervise([noted("a", notes), noted("b", notes, 99)], options)
      const run = yield* Effect.forkChild(Effect.exit(supervisor.run))
      yield* TestClock.adjust("30 seconds")
      const exit = yield* Fiber.join(run)
      assert.deepStrictEqual(exit, Exit.fail(new RestartLimitReached({ child: "b", restarts: 3, failure: "b broke" })))
      assert.strictEqual(started(yield* Ref.get(notes), "b"), 4)
      assert.deepStrictEqual((yield* supervisor.status).map(({ state }) => state), ["stopped", "stopped"])
    }))

  it.effect("without a limit it goes on for ever at the longest delay, and says that the child is unhealthy until it has run well for a while", () =>
    Effect.gen(function*() {
      const notes = yield* Ref.make<ReadonlyArray<string>>([])
      const heard: Array<readonly [minute: number, failure: string | null]> = []
      const { restartLimit: _, ...endless } = options
      const supervisor = yield* supervise([noted("a", notes), noted("b", notes, 900)], {
        ...endless,
        onUnhealthy: (_, failure) =>
          Effect.map(Clock.currentTimeMillis, (now) => void heard.push([Math.floor(now / 60_000), failure]))
      })
      yield* TestClock.adjust("1 hour")
      // Every 4.1 seconds, but for the first delays.
      assert.approximately(started(yield* Ref.get(notes), "b"), 3_600 / 4.1, 3)
      assert.strictEqual(started(yield* Ref.get(notes), "a"), 1)
      assert.isTrue(heard.every(([, failure]) => failure === "b broke"))
      yield* TestClock.adjust("5 minutes")
      const well = heard.findIndex(([, failure]) => failure === null)
      assert.strictEqual(well, heard.length - 1)
      assert.strictEqual(well, 900 - 2, "the first two failures do not count yet")
      assert.strictEqual(heard[well]![0], heard[well - 1]![0] + 1, "a minute after the last failure")
      assert.deepStrictEqual((yield* supervisor.status).map(({ state }) => state), ["running", "running"])
    }))

  it.effect("a child that waits for what it needs holds no other up", () =>
    Effect.gen(function*() {
      const notes = yield* Ref.make<ReadonlyArray<string>>([])
      yield* supervise([noted("a", notes, 1), { name: "stuck", start: Effect.never }, noted("b", notes)], options)
      yield* TestClock.adjust("5 seconds")
      assert.deepStrictEqual(yield* Ref.get(notes), ["start a", "start b", "stop a", "start a"])
    }))

  it.effect("takes no end of a child for a failure while it stops", () =>
    Effect.gen(function*() {
      const isGone = yield* Deferred.make()
      let starts = 0
      const client = { name: "a", start: Effect.sync(() => (starts++, Effect.flip(Deferred.await(isGone)))) }
      const slowStop = Effect.andThen(Deferred.succeed(isGone, undefined), Effect.sleep("10 seconds"))
      const server = { name: "b", start: Effect.as(Effect.addFinalizer(() => slowStop), Effect.never) }
      yield* Effect.forkChild(Effect.scoped(Effect.andThen(supervise([client, server], options), Effect.sleep(1))))
      yield* TestClock.adjust("20 seconds")
      assert.strictEqual(starts, 1)
    }))

  it.effect("forgets failures that are older than the window", () =>
    Effect.gen(function*() {
      const starts = yield* Ref.make(0)
      const child: Child = {
        name: "slow",
        start: Effect.as(
          Ref.update(starts, (n) => n + 1),
          Effect.andThen(Effect.sleep("50 seconds"), Effect.die(new Error("again")))
        )
      }
      const supervisor = yield* supervise([child], options)
      yield* TestClock.adjust("20 minutes")
      assert.isAbove(yield* Ref.get(starts), 15)
      assert.strictEqual((yield* supervisor.status)[0]!.state === "stopped", false)
    }))

  it.effect("restarts a child that fails while it starts, and reports every change", () =>
    Effect.gen(function*() {
      let tries = 0
      const child: Child = {
        name: "late",
        start: Effect.suspend((): Effect.Effect<Effect.Effect<never>, Error, Scope.Scope> =>
          ++tries < 2 ? Effect.fail(new Error("not yet")) : Effect.succeed(Effect.never)
        )
      }
      const supervisor = yield* supervise([child], options)
      const states = yield* supervisor.changes.pipe(
        Stream.map(([one]) => one!.state),
        Stream.takeUntil((state) => state === "running"),
        Stream.runCollect,
        Effect.forkChild({ startImmediately: true })
      )
      yield* TestClock.adjust("2 seconds")
      assert.deepStrictEqual((yield* Fiber.join(states)).at(-1), "running")
      assert.strictEqual(tries, 2)
      assert.strictEqual((yield* supervisor.status)[0]!.lastFailure, "not yet")
    }))
})
