/**
 * Real validators, a real watcher and the poster's gatherer, in virtual time. The watcher's reading of L1 is made up.
 */
import { assert } from "@effect/vitest"
import { Context, Duration, Effect, Layer, Option, Schedule, Stream } from "effect"
import { HttpClient } from "effect/http"
import { RollupView } from "../../../src/chains/l1/RollupView.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { CheckpointSource } from "../../../src/rollup/posting/CheckpointSource.ts"
import { layerGatherer } from "../../../src/rollup/posting/Gatherer.ts"
import { ProgressTracker } from "../../../src/rollup/posting/ProgressTracker.ts"
import { Watcher } from "../../../src/rollup/watch/Watcher.ts"
import { test, wait } from "../validator/committee.ts"
import { config, hour, readingOf, start } from "./readings.ts"

/**
 * Starts the parts of `lignum post` that raise alarms, with a planned wait of 5 minutes. Returns its alarms by their
 * codes.
 */
function* startPost(world, { after = hour, program = "post" } = {}) {
  const join = { ...world.join, rollup: config, settling: { blocksPerUpdate: 2 } }
  const alarms = Context.get(yield* Layer.build(Layer.fresh(Alarms.layer)), Alarms)
  const onL1 = {
    tip: 0,
    head: { number: 0, registeredAt: start },
    idleSince: 0,
    shown: [],
    validatorCount: world.members.length
  }
  const reader = { read: Effect.succeed(readingOf({ ...onL1, after })) }
  const watcher = new Watcher(
    { program, join, url: "", settleWithin: Duration.minutes(5) },
    { reader, alarms, http: world.client }
  )
  const services = Context.make(Alarms, alarms).pipe(
    Context.add(HttpClient.HttpClient, world.client),
    Context.add(RollupView, Context.get(world.members[0].services, RollupView))
  )
  const settings = { ...world.join.rollup, blockTime: Duration.minutes(1), deployment: { ...join, chainId: 1 } }
  const gatherer = layerGatherer({ ...settings, validators: Effect.succeed(join.validators) })
  const source = Context.get(yield* Effect.provideContext(Layer.build(gatherer), services), CheckpointSource)
  const tracker = new ProgressTracker({ waitsFor: Effect.undefined })
  yield* Effect.forkScoped(tracker.during(source.wait, Effect.never))
  yield* Effect.forkScoped(Effect.provideContext(tracker.watch(20_000), services))
  yield* Effect.forkScoped(Effect.repeat(watcher.refresh, Schedule.spaced("30 seconds")))
  return Effect.map(
    Stream.runHead(alarms.changes),
    (on) => Object.fromEntries(Option.getOrThrow(on).map((alarm) => [alarm.cause._tag, alarm]))
  )
}

function* growHead(world, minutes, node = world.chain) {
  for (let i = 0; i < minutes; i++) {
    node.head = (node.head ?? node.final) + 1
    yield* wait(60)
  }
}

test(
  "a chain whose head grows while its finality stands is never idle, and blocks after the planned wait",
  function*(world, validator) {
    const alarms = yield* startPost(world)
    yield* growHead(world, 4)
    assert.deepStrictEqual([Object.keys(yield* alarms), yield* validator.codes()], [["CheckpointsStalled"], []])
    assert.include((yield* alarms).CheckpointsStalled.cure, "not final yet")
    yield* growHead(world, 13)
    const { FinalityStalled, ...others } = yield* alarms
    assert.deepStrictEqual([FinalityStalled.severity, Object.keys(others)], ["blocking", ["CheckpointsStalled"]])
    assert.isEmpty(yield* validator.codes())
    assert.match(FinalityStalled.message, /block 17, but its final block has stayed at 0 for 1\d min/)

    yield* world.after(45, { final: 17 })
    assert.notProperty(yield* alarms, "FinalityStalled")
    assert.strictEqual((yield* world.settleNext()).number, 2)
  }
)

test(
  "while L1 does not finalize, the validator and the watcher name that cause, and all resumes by itself",
  function*(world, validator) {
    const { rollup } = world.join
    world.join.rollup = { ...rollup, parameters: { ...rollup.parameters, signalEpoch: 60 } }
    world.finalizesUpTo = 0
    yield* validator.start()
    const alarms = yield* startPost(world)
    yield* wait(80)
    yield* world.after(120, { final: 8 })
    assert.strictEqual((yield* validator.offer).newest, 5)
    const [own, ...others] = yield* validator.alarms()
    assert.deepStrictEqual([own.cause._tag, own.severity, others], ["L1FinalityStalled", "blocking", []])
    assert.match(`${own.message}. ${own.cure}`, /finalized block is \d min old.*recovery.md#l1s-finality-stops/)
    const { CheckpointsStalled: { cure, message }, ValidatorFailing } = yield* alarms
    assert.match(`${message}. ${cure}`, /has L1FinalityStalled.*If L1 itself does not finalize, wait/)
    assert.include(ValidatorFailing.message, "L1's newest finalized block")

    world.finalizesUpTo = Infinity
    yield* wait(30)
    assert.deepStrictEqual([yield* validator.codes(), (yield* validator.offer).newest], [[], 8])
  }
)

test(
  "L1FinalityStalled ends with its cause, although another fault then stops the batches",
  function*(world, validator) {
    const { rollup } = world.join
    world.join.rollup = { ...rollup, parameters: { ...rollup.parameters, signalEpoch: 60 } }
    world.finalizesUpTo = 0
    yield* validator.start()
    yield* wait(80)
    yield* world.after(120, { final: 8 })
    assert.deepStrictEqual(yield* validator.codes(), ["L1FinalityStalled"])

    yield* world.after(10, { isDown: true })
    world.finalizesUpTo = Infinity
    yield* wait(120)
    assert.notInclude(yield* validator.codes(), "L1FinalityStalled")
    assert.include(yield* validator.codes(), "SourceDown")
  }
)

test("a quiet chain whose finality is a depth is idle, although its head is ahead", function*(world, validator) {
  yield* world.after(20, { final: 2, head: 14 })
  yield* world.post(2)
  const alarms = yield* startPost(world)
  yield* wait(16 * 60)
  assert.notProperty(yield* alarms, "FinalityStalled")
  assert.strictEqual((yield* alarms).ChainIdle.severity, "warning")
  assert.match(
    (yield* validator.alarms())[0].message,
    /no final block after 2 for 15 minutes, and its head stays at 14/
  )
})

test("one node that stands still is named, and is not taken for the chain", function*(world, stuck) {
  const alarms = yield* startPost(world)
  stuck.node.final = 0
  for (let minute = 1; minute <= 10; minute++) yield* world.after(60, { final: Math.floor(minute / 2), head: minute })
  const { FinalityStalled, ValidatorBehind, ValidatorFailing } = yield* alarms
  assert.isUndefined(FinalityStalled)
  assert.match(ValidatorBehind.message, /validator:1 .*final block stays at 0, and another validator's is 5/)
  assert.match(ValidatorFailing.message, /validator:1.*has block 10, but no final one after 0/)
}, { size: 4 })

test("validators that cannot sign are named, and block once they leave no quorum", function*(world, _, second, third) {
  const alarms = yield* startPost(world)
  yield* second.stop()
  yield* wait(45)
  assert.include((yield* alarms).CheckpointsStalled, { severity: "warning" })
  third.node.isDown = true
  yield* wait(60)
  const { message, severity } = (yield* alarms).CheckpointsStalled
  assert.match(`${severity}: ${message}`, /^blocking.*validator:2 does not answer; validator:3 has SourceDown/)
  yield* second.start()
  yield* wait(45)
  assert.include((yield* alarms).CheckpointsStalled, { severity: "warning" })
}, { size: 4 })

test("watch says at once that too many validators contradict L1", function*(world, first, second) {
  yield* world.after(5, { final: 6 })
  yield* world.post(4)
  const alarms = yield* startPost(world, { after: 60_000, program: "watch" })
  first.node.fork = 1
  yield* wait(45)
  assert.isUndefined((yield* alarms).CheckpointsStalled)
  second.node.fork = 1
  yield* wait(45)
  const { cure, message, severity } = (yield* alarms).CheckpointsStalled
  assert.match(`${severity}: ${message}`, /^blocking.*validator:1 has SourceForked/)
  assert.match(cure, /#the-chain-rolls-back.*#recover-from-stolen-keys/)
}, { size: 4 })
