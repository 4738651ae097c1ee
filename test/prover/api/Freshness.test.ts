import { expect, it } from "@effect/vitest"
import { Clock, Effect, Queue, Stream } from "effect"
import { TestClock } from "effect/testing"
import { makeFreshness } from "../../../src/prover/api/Freshness.ts"

const began = 1_000_000

/** Starts the watch with L1's block 7. All times are milliseconds since then. */
const start = Effect.fnUntraced(function*({ answer = Effect.void, isDevelopment = false } = {}) {
  yield* TestClock.setTime(began)
  const now = Effect.map(Clock.currentTimeMillis, (time) => time - began)
  const asked = { balance: [], ledger: [] }
  const request = (name, value) =>
    now.pipe(Effect.map((time) => asked[name].push(time)), Effect.andThen(answer), Effect.as(value))
  const polls = { isDevelopment, balance: request("balance", 9n), ledger: request("ledger", { newestBatch: 3 }) }
  const views = yield* Queue.unbounded()
  yield* Queue.offer(views, { l1Block: 7, l1Time: 500_000 })
  const { changes, refresh } = yield* makeFreshness(polls, Stream.fromQueue(views))
  let shown
  yield* Effect.forkChild(Stream.runForEach(changes, ({ polled }) => Effect.sync(() => shown = polled)))
  const settle = Effect.repeat(Effect.yieldNow, { times: 20 })
  const goTo = (time) => settle.pipe(Effect.andThen(TestClock.setTime(began + time)), Effect.andThen(settle))
  const returned = []
  const read = Effect.andThen(refresh, Effect.map(now, (time) => returned.push(time)))
  return {
    asked,
    returned,
    shownAt: (time) => Effect.map(goTo(time), () => shown),
    readAt: (time) => Effect.andThen(goTo(time), Effect.forkChild(read, { startImmediately: true })),
    viewAt: (time, view) => Effect.andThen(goTo(time), Queue.offer(views, view))
  }
})

const down = Effect.fail("no connection")
const slow = Effect.sleep(1_000)

it.effect.each([
  ["nothing without a reader", Effect.void, [], [], []],
  [
    "L1 after 14 seconds, and the ledger after 4",
    Effect.void,
    [0, 3_999, 4_000, 13_999, 14_000],
    [0, 14_000],
    [0, 4_000, 13_999]
  ],
  ["by the age of the answer", slow, [0, 4_999, 5_000], [0], [0, 5_000]],
  ["again 3 seconds after a failed attempt began", down, [50, 3_049, 3_050], [50, 3_050], [50, 3_050]],
  ["again only once a request has timed out after 8 seconds", Effect.never, [0, 7_999, 8_000], [0, 8_000], [0, 8_000]]
])("the API polls %s", ([, answer, readers, balance, ledger]) =>
  Effect.gen(function*() {
    const watch = yield* start({ answer })
    for (const time of readers) yield* watch.readAt(time)
    yield* watch.shownAt(30_000)
    expect(watch.asked).toEqual({ balance, ledger })
  }))

it.effect.each([
  ["until the answer has reached the state", slow, [0, 2_000], [1_300, 2_000]],
  ["no longer than a failed request", down, [70], [70]],
  ["until 3 seconds after a silent request began", Effect.never, [100, 2_000, 5_000], [3_100, 3_100, 5_000]]
])("a reader waits %s", ([, answer, readers, expected]) =>
  Effect.gen(function*() {
    const watch = yield* start({ answer })
    for (const time of readers) yield* watch.readAt(time)
    yield* watch.shownAt(30_000)
    expect(watch.returned).toEqual(expected)
  }))

it.effect("an answer is fresh for 24 seconds, and a failed poll does not renew it", () =>
  Effect.gen(function*() {
    let answer = slow
    const watch = yield* start({ answer: Effect.suspend(() => answer) })
    const newBlock = { at: began, isStale: false }
    const unknown = { at: null, isStale: true }
    const answered = (isStale) => ({
      balance: { value: 9n, at: began + 3_000, isStale },
      ledger: { value: { newestBatch: 3 }, at: began + 3_000, isStale },
      newBlock
    })
    expect(yield* watch.shownAt(0)).toEqual({ balance: unknown, ledger: unknown, newBlock })
    yield* watch.readAt(2_000)
    expect(yield* watch.shownAt(3_000)).toEqual(answered(false))
    answer = down
    yield* watch.readAt(20_000)
    expect(yield* watch.shownAt(26_999)).toEqual(answered(false))
    expect(yield* watch.shownAt(27_000)).toEqual(answered(true))
  }))

it.effect("L1's newest block becomes stale a minute after it came", () =>
  Effect.gen(function*() {
    const watch = yield* start()
    yield* watch.viewAt(5_000, { l1Block: 7, l1Time: 500_000 })
    yield* watch.viewAt(20_000, { l1Block: 7, l1Time: 500_000 })
    yield* watch.viewAt(30_000, { l1Block: 8, l1Time: 512_000 })
    expect((yield* watch.shownAt(71_999)).newBlock).toEqual({ at: began + 12_000, isStale: false })
    expect((yield* watch.shownAt(72_000)).newBlock).toEqual({ at: began + 12_000, isStale: true })
  }))

it.effect("the newest block of a chain that mines on demand never becomes stale", () =>
  Effect.gen(function*() {
    const watch = yield* start({ isDevelopment: true })
    expect((yield* watch.shownAt(3_600_000)).newBlock).toEqual({ at: null, isStale: false })
  }))

it.effect("a node without polls shows no freshness", () =>
  Effect.gen(function*() {
    const { changes, refresh } = yield* makeFreshness(undefined, Stream.never)
    yield* refresh
    expect(yield* Stream.runCollect(changes)).toEqual([])
  }))
