/** Real validators and a real watcher, in virtual time. The watcher's reading of L1 is made up. */
import { assert } from "@effect/vitest"
import { Clock, Context, Duration, Effect, Layer } from "effect"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { KnownTerms } from "../../../src/rollup/terms/KnownTerms.ts"
import { Watcher } from "../../../src/rollup/watch/Watcher.ts"
import { test, wait } from "../validator/committee.ts"
import { config, readingOf, start } from "./readings.ts"

function* watcherOf(world, { isStuck = false, read = Effect.void, ...more } = {}) {
  const join = { ...world.join, rollup: config, settling: { blocksPerUpdate: 2 } }
  const alarms = Context.get(yield* Layer.build(Layer.fresh(Alarms.layer)), Alarms)
  const onL1 = {
    tip: 0,
    head: { number: 0, registeredAt: start },
    idleSince: 0,
    shown: [],
    validatorCount: world.members.length
  }
  const validatorKeys = world.members.map(({ key }) => key.publicKey)
  const reading = readingOf(onL1)
  const readingAt = (now) => {
    const block = isStuck ? 1 : Math.floor(now / 12_000)
    return { ...reading, l1: { ...reading.l1, block }, headTime: 12_000 * block, validatorKeys }
  }
  const reader = { read: Effect.andThen(read, Effect.map(Clock.currentTimeMillis, readingAt)) }
  return new Watcher(
    { program: "watch", join, url: "", settleWithin: Duration.minutes(5), ...more },
    { reader, alarms, http: world.client }
  )
}

const look = (watcher) => Effect.andThen(watcher.refresh, watcher.status)

test(
  "validators that do not answer are named at once, and the chain's head becomes unknown",
  function*(world, first, second) {
    const watcher = yield* watcherOf(world)
    yield* world.after(20, { final: 2, head: 3 })
    const before = yield* look(watcher)
    assert.deepStrictEqual([before.verdict.level, before.rollup.progress.heights.head], ["well", 3])

    second.node.isDown = true
    yield* wait(30)
    yield* first.stop()
    const { alarms, rollup, verdict } = yield* look(watcher)
    assert.deepStrictEqual(alarms.map(({ message }) => message), [
      "the L2 node of validator:2 is down or cannot be read, so no new block can settle",
      "the validator at validator:1 does not answer"
    ])
    assert.deepStrictEqual([verdict.level, rollup.progress.heights.head], ["blocked", null])
    assert.match(alarms[0].cure, /^Start the L2 nodes again.*recovery.md#an-l2-node-is-down$/)

    second.node.isDown = false
    yield* first.start()
    yield* wait(30)
    assert.strictEqual((yield* look(watcher)).verdict.level, "well")
  },
  { size: 2 }
)

test("one validator's dead L2 node is only a warning, whose cure names that node", function*(world, first) {
  const watcher = yield* watcherOf(world)
  first.node.isDown = true
  yield* wait(30)
  const { alarms: [{ code, cure }], verdict } = yield* look(watcher)
  assert.deepStrictEqual([code, verdict.level], ["ValidatorSilent", "warning"])
  assert.match(cure, /^Tell its operator to start or repair its L2 node/)
}, { size: 4 })

test("an L1 that answers, but shows no block for five block times, makes the figures old", function*(world) {
  const watcher = yield* watcherOf(world, { isStuck: true })
  const { asOf } = yield* look(watcher)
  yield* wait(50)
  assert.deepInclude(yield* look(watcher), { asOf, isStale: false })
  assert.isAtMost(yield* watcher.verdictHoldsFor, 12_000)
  yield* wait(12)
  const verdict = { level: "warning", text: "L1 shows no new block" }
  assert.deepInclude(yield* look(watcher), { asOf, isFrozen: true, isStale: true, verdict })
})

test("while L1 keeps a reading waiting, the last figures are old", function*(world) {
  let delay = 0
  const watcher = yield* watcherOf(world, { read: Effect.suspend(() => wait(delay)) })
  assert.isFalse((yield* look(watcher)).isStale)
  delay = 60
  yield* Effect.forkScoped(watcher.refresh)
  yield* wait(13)
  assert.deepInclude(yield* watcher.status, { isStale: true, verdict: { level: "warning", text: "L1 cannot be read" } })
  yield* wait(60)
  assert.isFalse((yield* watcher.status).isStale)
})

test("a wait beyond the target is a warning, long before it is overdue", function*(world) {
  const watcher = yield* watcherOf(world)
  const codesAfter = function*(minutes) {
    yield* wait(60 * minutes)
    return (yield* look(watcher)).alarms.map(({ code }) => code)
  }
  yield* world.after(1, { final: 2 })
  assert.deepStrictEqual(
    [yield* codesAfter(4), yield* codesAfter(2), yield* codesAfter(5)],
    [[], ["SettlementLate"], ["SettlementOverdue"]]
  )
})

test("without terms.json, it learns the terms that a quorum has accepted", function*(world) {
  const terms = yield* KnownTerms.follow(config, Effect.succeed([]), { mayLag: true }).pipe(
    Effect.provide(Alarms.layer)
  )
  const watcher = yield* watcherOf(world, { terms })
  const dearer = [{ fromBatch: 3, floor: 9_000n, blockGas: 100, blockTime: Duration.seconds(10) }]
  const floorWith = function*(accepting) {
    for (const member of world.members.slice(0, accepting)) member.termsFile = dearer
    yield* wait(30)
    yield* watcher.refresh
    yield* watcher.askValidators
    return terms.after(4).price.floor
  }
  assert.deepStrictEqual([yield* floorWith(2), yield* floorWith(3)], [config.price.floor, 9_000n])
}, { size: 4 })
