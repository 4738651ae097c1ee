/** A validator beside a node that has faults, or a chain that is unusual. */
import { assert } from "@effect/vitest"
import { Effect, Logger, Option, Stream } from "effect"
import { HttpServerRequest, HttpServerResponse } from "effect/http"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { Batch } from "../../../src/domain/source/Batch.ts"
import { encoderOf } from "../../../src/platform/net/JsonAnswers.ts"
import { refusal, test, wait } from "./committee.ts"
import { batchesUpTo, blockAt, checkpointOf, root } from "./model.ts"

const right = batchesUpTo(30)

function* assertRight(member, number) {
  assert.strictEqual((yield* member.header(number)).hash, right[number].header.hash)
}

for (
  const [code, fault, seconds] of [
    ["SourceDown", { isDown: true }, 30],
    ["SourceBehind", { final: 2 }, 30],
    ["SourcePruned", { final: 8, oldest: 7 }, 30],
    ["SourceForked", { final: 8, fork: 3 }, 25],
    ["SourceForeign", { final: 8, fork: 0 }, 25],
    ["SourceRestarted", { final: 8, blocks: { 5: { parentHash: toHex32(0n) } } }, 30],
    ["SourceIdle", {}, 930]
  ]
) {
  test(`raises ${code}, keeps its batches, and goes on when the node works again`, function*(world, validator) {
    yield* world.after(5, { final: 4 })
    yield* world.after(seconds, fault)
    assert.deepStrictEqual(yield* validator.codes(), [code])
    assert.strictEqual((yield* validator.offer).trouble === undefined, code === "SourceIdle")
    yield* assertRight(validator, 4)
    yield* world.after(10, { isDown: false, oldest: 0, fork: undefined, blocks: {}, final: 9 })
    assert.isEmpty(yield* validator.codes())
    yield* assertRight(validator, 9)
  })
}

test(
  "SourcePruned ends when an archive node has replaced that node, although it still syncs",
  function*(world, validator) {
    yield* world.after(5, { final: 4 })
    yield* world.after(30, { final: 8, oldest: 7 })
    assert.deepStrictEqual(yield* validator.codes(), ["SourcePruned"])
    yield* world.after(300, { final: 2, oldest: 0 })
    assert.deepStrictEqual(yield* validator.codes(), ["SourceBehind"])
  }
)

test(
  "names a node of another chain, also a shorter one, and offers no cure for a disaster",
  function*(world, validator) {
    yield* world.after(5, { final: 6 })
    yield* world.post(6)
    yield* world.settle(right, 4)
    for (const final of [20, 2]) {
      yield* world.after(60, { final, fork: 0 })
      const [{ cure, message }] = yield* validator.alarms()
      assert.deepStrictEqual([yield* validator.codes(), yield* validator.offered()], [["SourceForeign"], []])
      assert.match(message, /^--source leads to another chain: the rollup starts at block 0/)
      assert.notMatch(cure, /stolen|restart|resync/i)
    }
    yield* world.after(60, { final: 8, fork: 3 })
    assert.deepStrictEqual(yield* validator.codes(), ["SourceForked"])
    yield* world.after(360, { final: 9, fork: undefined })
    assert.isEmpty(yield* validator.codes())
    yield* assertRight(validator, 9)
  }
)

test("is blocked by a block from the future, and tells the poster whose clock is ahead", function*(world, validator) {
  yield* world.after(70, { final: 1, blocks: { 1: { timestamp: 7_200n } } })
  assert.match((yield* validator.offer).trouble, /dated 1 h 5\d min ahead.*clock of the chain's sequencer/)
  assert.deepStrictEqual((yield* validator.alarms()).map(({ severity }) => severity), ["blocking"])
})

for (const [size, severity] of [[1, "blocking"], [4, "warning"]]) {
  test(`a missing witness is ${severity} at one of ${size} validators, which still signs`, function*(world, validator) {
    yield* world.after(90, { final: 2, client: undefined })
    assert.deepStrictEqual((yield* validator.alarms()).map((alarm) => [alarm.cause._tag, alarm.severity]), [[
      "WitnessMissing",
      severity
    ]])
    assert.deepStrictEqual([(yield* validator.offer).trouble, yield* validator.offered()], [undefined, [2]])
  }, { size })
}

test("is behind while L1 has later batches, although its node moves", function*(world) {
  yield* world.after(5, { final: 6 })
  yield* world.post(6)
  const mirror = world.mirror()
  mirror.node.final = 0
  yield* mirror.start()
  while (++mirror.node.final < 5) yield* wait(5)
  assert.deepStrictEqual(yield* mirror.codes(), ["SourceBehind"])
})

test("corrects an unsigned wrong state by itself while L1 has no quorum", function*(world, validator) {
  yield* world.after(5, { final: 6, blocks: { 1: { stateRoot: toHex32(0n) } } })
  assert.notStrictEqual((yield* validator.header(6)).hash, right[6].header.hash)
  yield* world.after(360, { blocks: {} })
  assert.isEmpty(yield* validator.codes())
  yield* assertRight(validator, 6)
})

test("passes over heights that the chain has left out", function*(world, validator) {
  const gap = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [i + 2, null]))
  yield* world.after(15, { final: 44, blocks: { ...gap, 42: { parentHash: blockAt(1).hash } } })
  assert.deepStrictEqual([yield* validator.offered(), yield* validator.codes()], [[2, 4], []])
  assert.strictEqual(yield* validator.file(2), "sound 42")
})

test("signs no checkpoint that is out of reach, between intervals, or of another parent", function*(world, validator) {
  yield* world.after(5, { final: 12 })
  for (const [parent, number] of [
    [root.id, 8],
    [root.id, 3],
    [root.id, 0],
    [root.blockHash, 2],
    [checkpointOf(root, right[2]).id, 4]
  ]) {
    assert.include(yield* refusal(validator.sign(parent, number)), "only the checkpoints of GET /offer")
  }
  assert.isEmpty(yield* validator.record`SELECT * FROM signed`)
})

test(
  "CP-4: finds a new checkpoint after each revert, although its node has pruned those blocks",
  function*(world, validator) {
    yield* world.after(5, { final: 12 })
    yield* world.post(4)
    yield* world.settle(right, 2)
    world.chain.oldest = 11
    for (const first of [3, 5, 6]) {
      yield* world.revert()
      assert.strictEqual((yield* validator.offered())[0], first)
      yield* world.post(first)
      assert.strictEqual(
        Option.getOrThrow(yield* Stream.runHead(validator.ledger.checkpoints(0))).checkpoint.number,
        first
      )
    }
  }
)

test("copies no batches that L1's checkpoint or its own node contradicts", function*(world, validator) {
  yield* world.after(5, { final: 25 })
  yield* world.post(20)
  const mirror = world.mirror()
  mirror.node.oldest = 21
  yield* validator.stop()
  yield* mirror.start()
  const peers = {
    fork: batchesUpTo(20, 9),
    middle: right.with(9, batchesUpTo(9, 9)[9]),
    totals: right.with(9, { ...right[9], totals: right[8].totals }),
    height: right.with(20, { ...right[20], height: 22 }),
    newcomer: right.slice(15)
  }
  for (const [name, batches] of Object.entries(peers)) {
    assert.include(yield* refusal(mirror.ledger.witness(20)), "the newest batch is 0", name)
    validator.app = Effect.map(HttpServerRequest.HttpServerRequest, ({ url }) => {
      const page = batches.filter(({ header }) => header.number >= Number(url.split("=")[1])).slice(0, 7)
      return HttpServerResponse.jsonUnsafe(page.map(encoderOf(Batch)))
    })
    yield* wait(5)
  }
  yield* assertRight(mirror, 25)
  assert.notInclude(yield* mirror.codes(), "SourcePruned")
  assert.include(yield* refusal(Stream.runHead(mirror.ledger.blocks(1))), "begins at batch 15")
}, { maxBlocks: 20 })

test("copies batches from a validator that fails each fourth request", function*(world, validator) {
  yield* world.after(5, { final: 25 })
  yield* world.post(20)
  yield* validator.stop()
  let asked = 0
  validator.app = Effect.map(HttpServerRequest.HttpServerRequest, ({ url }) => {
    if (!url.startsWith("/batches") || ++asked % 4 === 0) return HttpServerResponse.empty({ status: 502 })
    const from = Number(url.split("=")[1])
    return HttpServerResponse.jsonUnsafe(right.slice(from, from + 2).map(encoderOf(Batch)))
  })
  const mirror = world.mirror()
  mirror.node.oldest = 21
  yield* mirror.start()
  yield* wait(10)
  yield* assertRight(mirror, 25)
}, { maxBlocks: 20 })

test("a chain that goes on below its former height is not idle", function*(world, validator) {
  yield* world.after(930, { final: 10 })
  assert.deepStrictEqual(yield* validator.codes(), ["SourceIdle"])
  yield* world.after(40, { final: 4, fork: 3, blocks: { 3: { timestamp: 200n }, 4: { timestamp: 210n } } })
  assert.isEmpty(yield* validator.codes())
})

test("warns of a restart beyond L1's next batch, as when batch and height are swapped", function*(_, validator) {
  const lines = []
  const logger = Logger.layer([Logger.make(({ message }) => void lines.push(message))])
  const start = (restartAt) => Effect.provide(Effect.gen(() => validator.start({ restartAt })), logger)
  yield* start({ batch: 1, height: 50 })
  assert.notInclude(lines.join(), "Check BATCH:HEIGHT")
  validator.node.final = 50
  yield* wait(5)
  assert.include(lines.join(), "no verifier is switched off")
  yield* start({ batch: 500, height: 1 })
  assert.include(lines.join(), "names batch 500, but the first batch that L1 lacks is 1")
})
