/** The stream of settlements and credits, from a real node in virtual time. */
import { assert } from "@effect/vitest"
import { Context, Duration, Effect, Fiber, Layer, Stream, Struct } from "effect"
import { TestClock } from "effect/testing"
import { CursorRefused, Settlements } from "../../src/prover/index.ts"
import { test } from "./testKit.ts"

const eventsOf = (prover) => Effect.map(Layer.build(prover.roles), (roles) => Context.get(roles, Settlements).events)

/** Collects events in the background. */
const follow = Effect.fnUntraced(function*(stream) {
  const seen = []
  yield* Effect.forkChild(Stream.runForEach(stream, (event) => Effect.sync(() => seen.push(event))))
  return seen
})

const settlementsIn = (events) =>
  events.filter(({ _tag }) => _tag === "Settlement").map((each) =>
    `${each.status} ${each.firstBlock}-${each.lastBlock}`
  )
const finalIn = (events) => events.filter(({ status }) => status === "final").map(Struct.omit(["cursor"]))
const sum = (events, field) => events.reduce((total, event) => total + (event[field] ?? 0n), 0n)

const settleNext = Effect.fnUntraced(function*(rollup) {
  const tip = yield* rollup.tip
  yield* rollup.makeBlocks(4)
  while ((yield* rollup.tip) === tip) yield* TestClock.adjust("12 seconds")
  yield* TestClock.adjust("13 seconds")
})

/** Each entry is new once, and then final or withdrawn once. */
const assertOrderly = (events) => {
  const histories = Map.groupBy(
    events.filter(({ _tag }) => _tag !== "Start"),
    (each) => `${each._tag} ${each.l1BlockHash} ${each.lastBlock}`
  )
  for (const history of histories.values())
    assert.match(history.map(({ status }) => status).join(), /^new,(final|withdrawn)$/)
}

test(
  "a reorganisation withdraws a settlement, each is final once, and a reader can continue after any event",
  function*(rollup) {
    const alice = yield* rollup.startProver("alice")
    const events = yield* eventsOf(alice)
    const seen = yield* follow(events())
    yield* settleNext(rollup)
    yield* rollup.reorganise(4)
    yield* TestClock.adjust("5 minutes")
    yield* alice.crash("reward-auditor")
    yield* settleNext(rollup)
    yield* alice.stop
    yield* TestClock.adjust("30 seconds")
    yield* alice.start
    yield* rollup.l1.stop
    yield* TestClock.adjust("3 minutes")
    yield* rollup.l1.start
    yield* TestClock.adjust("20 minutes")
    assert.deepStrictEqual(settlementsIn(seen), [
      "new 1-4",
      "withdrawn 1-4",
      "new 1-4",
      "new 5-8",
      "final 1-4",
      "final 5-8"
    ])
    assertOrderly(seen)
    const { refund, total } = yield* rollup.creditOf(alice)
    assert.isTrue(refund > 0n)
    assert.deepStrictEqual([sum(finalIn(seen), "earned"), sum(finalIn(seen), "refunded")], [total - refund, refund])

    const continued = yield* Effect.forEach(seen, ({ cursor }) => follow(events(cursor)))
    yield* TestClock.adjust("1 minute")
    for (const [i, later] of continued.entries()) {
      const all = [...seen.slice(0, i + 1), ...later]
      assertOrderly(all)
      assert.deepStrictEqual(finalIn(all), finalIn(seen))
    }
  },
  { rollup: { market: { highestBaseFee: 20_000_000_000n } } }
)

test(
  "a reader that was away for 1,200 L1 blocks gets a rival's updates too, and only its own credits",
  function*(rollup) {
    const alice = yield* rollup.startProver("alice")
    const bob = yield* rollup.startProver("bob", { settling: { when: "turns" } })
    const events = yield* eventsOf(bob)
    const first = yield* Effect.forkChild(Stream.runCollect(Stream.take(events(), 1)))
    for (let i = 0; i < 3; i++) {
      yield* settleNext(rollup)
      yield* TestClock.adjust(Duration.minutes(80))
    }
    const [before] = yield* Fiber.join(first)
    const later = yield* follow(events(before.cursor))
    yield* TestClock.adjust("1 minute")
    assertOrderly([before, ...later])
    const settlements = finalIn(later).filter(({ _tag }) => _tag === "Settlement")
    assert.deepStrictEqual(
      settlements.map(({ lastBlock, submitter }) => [lastBlock, submitter]),
      [4, 8, 12].map((block) => [block, alice.account])
    )
    assert.strictEqual(sum(finalIn(later), "earned"), (yield* rollup.creditOf(bob)).total)

    const ofAlice = yield* eventsOf(alice)
    for (const cursor of [before.cursor, before.cursor.slice(0, -1), "", "7", 7]) {
      assert.instanceOf(yield* Effect.flip(Stream.runDrain(ofAlice(cursor))), CursorRefused)
    }
  },
  // With led runs, Bob would lead some of the updates.
  { rollup: { market: "none" } }
)
