// @module-tag realtime
/** The polling of L1 in virtual time. The L2 node and the readings of L1 are STAND-INS. */
import { expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Logger } from "effect"
import { TestClock } from "effect/testing"
import { startRpc } from "../../../src/rollup/rpc/StartRpc.ts"
import { batches, call, post, startModelNode } from "./modelNode.ts"

/** The body gets the lines of the log. */
const test = (name, body) =>
  it.effect(name, () => {
    const lines = []
    const logger = Logger.layer([Logger.make(({ message }) => lines.push(`${message}`))])
    return Effect.provide(Effect.gen(() => body(lines)), logger)
  })

const readingAt = (number) => ({ l1Block: { number, timestamp: 12n * number }, header: batches[2].header })

/** Begins the start. `read` gets the second and the previous reading, and `polls` has the seconds of `safe`'s reads. */
const begin = Effect.fnUntraced(function*(read) {
  const node = yield* startModelNode
  const polls = []
  const readOpenHeader = (tag, previous) =>
    Effect.flatMap(Clock.currentTimeMillis, (now) => {
      if (tag === "safe") polls.push(now / 1_000)
      return read(now / 1_000, previous)
    })
  const options = { nodeUrl: new URL(node.url), readOpenHeader, listen: { host: "127.0.0.1", port: 0 }, hostNames: [] }
  const starting = yield* Effect.forkChild(startRpc(options), { startImmediately: true })
  const started = Fiber.join(starting)
  return { polls, started, starting, state: Effect.flatMap(started, ({ state }) => state) }
})

const bothTags = (state) => ["finalized", "safe"].map((tag) => ({ tag, ...state }))

test("L1 is polled every 12 seconds, and the state says when it last answered and when its tag moved", function*() {
  const { polls, started, state } = yield* begin((second, previous) =>
    Effect.succeed(second <= 12 ? readingAt(BigInt(second)) : previous)
  )
  yield* started
  yield* TestClock.adjust("29 seconds")
  expect(polls).toEqual([0, 12, 24])
  const expected = { height: { success: 6 }, l1Timestamp: 144n, unreadFor: 5_000, unmovedFor: 17_000 }
  expect((yield* state).tags).toMatchObject(bothTags(expected))
})

test("the server starts after 15 seconds without L1, and its tags are unknown", function*() {
  const { starting, state } = yield* begin(() => Effect.never)
  yield* TestClock.adjust(14_999)
  expect(starting.pollUnsafe()).toBeUndefined()
  yield* TestClock.adjust(1)
  const height = { failure: expect.stringContaining("have not answered yet") }
  expect((yield* state).tags).toMatchObject(bothTags({ height, l1Timestamp: undefined, unreadFor: 15_000 }))
})

test("a failed reading, even a defect, is repeated with a backoff, and is logged after 5 seconds", function*(lines) {
  const { polls } = yield* begin(() => Effect.die(new Error("L1 is down")))
  yield* TestClock.adjust(6_999)
  expect(lines).toEqual([])
  yield* TestClock.adjust(1)
  const warning = (tag) => expect.stringContaining(`cannot read what L1's ${tag} block has settled`)
  expect(lines.toSorted()).toEqual(["finalized", "safe"].map(warning))
  yield* TestClock.adjust("32 seconds")
  expect(polls).toEqual([0, 1, 3, 7, 15, 27, 39])
})

test("a kept header serves at once, but counts as unread while no validator supplies the newer one", function*() {
  const unavailable = Effect.fail(new Error("no validator has answered"))
  const { polls, started, state } = yield* begin(() => Effect.succeed({ ...readingAt(1n), unavailable }))
  yield* started
  yield* TestClock.adjust("4 seconds")
  expect(polls).toEqual([0, 1, 3])
  expect((yield* state).tags).toMatchObject(bothTags({ height: { success: 6 }, unreadFor: 4_000 }))
})

test("requests are counted by their outcome, from zero on", function*() {
  const { started, state } = yield* begin(() => Effect.succeed(readingAt(1n)))
  const { url } = yield* started
  for (const json of [call("m", "latest"), call("m", "safe"), call("m", "safe"), "[]safe"]) yield* post(url, json)
  const counts = Object.fromEntries((yield* state).requests)
  expect(counts).toEqual({ passed: 1, replaced: 2, tag_unknown: 0, node_failed: 0, refused: 1 })
})
