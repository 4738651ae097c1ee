/** Real validators and a real watcher, in virtual time. The watcher's reading of L1 is made up. */
import { assert } from "@effect/vitest"
import { Context, Duration, Effect, Layer } from "effect"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { KnownTerms } from "../../../src/rollup/terms/KnownTerms.ts"
import { Watcher } from "../../../src/rollup/watch/Watcher.ts"
import { test, wait } from "../validator/committee.ts"
import { config, readingOf, start } from "./readings.ts"

function* watcherOf(world, { read = Effect.void, ...more } = {}) {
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
  const reader = { read: Effect.as(read, { ...readingOf(onL1), validatorKeys }) }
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
      "the validator at validator:1 does not answer",
      "the validator at validator:2 gets no answer from its node of the chain"
    ])
    assert.deepStrictEqual([verdict.level, rollup.progress.heights.head], ["warning", null])

    second.node.isDown = false
    yield* first.start()
    yield* wait(30)
    assert.strictEqual((yield* look(watcher)).verdict.level, "well")
  },
  { size: 2 }
)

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
