/** A chain drops its blocks from height 3 on, at each stage of their way to L1. */
import { assert } from "@effect/vitest"
import { Stream } from "effect"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { refusal, test, wait } from "./committee.ts"
import { batchesUpTo, blockAt, root } from "./model.ts"

const dropped = batchesUpTo(12)
const kept = batchesUpTo(12, 3)

const assertKept = ({ blockHash, number }) => assert.strictEqual(blockHash, kept[number].header.hash)

test(
  "unsigned: it signs and offers nothing that its node contradicts, and then follows its chain",
  function*(world, validator) {
    yield* world.after(5, { final: 6 })
    world.chain.fork = 3
    assert.include(yield* refusal(validator.sign(root.id, 4)), "its node has another block 4")
    yield* wait(3)
    assert.deepStrictEqual([yield* validator.offered(), yield* validator.codes()], [[], ["SourceForked"]])
    yield* validator.start()
    assert.isEmpty(yield* validator.offered())
    yield* wait(35)
    assertKept(yield* world.post(4))
    yield* world.settle(kept, 4)
    assert.isEmpty(yield* validator.codes())
  }
)

test("unsigned: it follows a new chain that is still shorter than the old one", function*(world, validator) {
  yield* world.after(5, { final: 10 })
  yield* world.after(5, { final: 2 })
  assert.isEmpty(yield* validator.offered())
  yield* world.after(40, { final: 4, fork: 3, blocks: { 3: { timestamp: 200n }, 4: { timestamp: 210n } } })
  assert.strictEqual((yield* world.post(4)).stateRoot, blockAt(4, 3).stateRoot)
})

for (const [signers, maxBlocks, way] of [[2, 6, [5, 6]], [4, 2, [3, 5]]]) {
  test(
    `signed by ${signers} of 4, with updates of ${maxBlocks}: all go on at a higher number`,
    function*(world, ...members) {
      yield* world.after(5, { final: 4 })
      yield* world.post(2)
      yield* world.certify(4, members.slice(0, signers))
      yield* world.after(75, { final: 6, fork: 3 })
      assert.include(yield* refusal(members[0].sign(world.live[1].id, 4)), "has signed another batch 4")
      for (const number of way) assertKept(yield* world.post(number))
      yield* world.settle(kept, way.at(-1))
    },
    { size: 4, maxBlocks }
  )
}

test(
  "signed by one on a fork of its own: the others take no detour, and it comes back",
  function*(world, lone, ...others) {
    lone.node.fork = 1
    yield* world.after(5, { final: 6 })
    yield* lone.sign(root.id, 4)
    yield* world.post(2, others)
    assert.deepStrictEqual([yield* lone.codes(), yield* lone.offered()], [["SourceForked"], []])
    assert.include(yield* refusal(Stream.runHead(lone.ledger.blocks(1))), "L1 has a checkpoint of another batch 2")
    delete lone.node.fork
    yield* wait(75)
    assert.deepStrictEqual([yield* lone.codes(), yield* lone.offered(), yield* others[0].offered()], [[], [6], [4, 6]])
  },
  { size: 4 }
)

test(
  "registered: it follows once the revert is final, and again after a late certificate",
  function*(world, validator) {
    yield* world.after(5, { final: 6 })
    yield* world.post(2)
    yield* world.settle(dropped, 2)
    const late = yield* world.certify(6)
    yield* world.post(4)
    yield* world.after(60, { fork: 3 })
    assert.include((yield* validator.offer).trouble, "it contradicts batch 3, which L1 has a checkpoint of")
    assert.include(yield* refusal(validator.ledger.witness(3)), "has dropped batch 3")
    assert.include(yield* refusal(Stream.runHead(validator.ledger.witnessFile(4))), "has dropped batch 3")

    world.finalizesUpTo = (yield* world.l1.head).number
    yield* world.revert()
    yield* wait(60)
    assert.isEmpty(yield* validator.offered())
    assert.include((yield* validator.offer).trouble, "revert is not final yet")
    world.finalizesUpTo = Infinity
    yield* wait(20)
    assert.deepStrictEqual(yield* validator.offered(), [3, 4, 6])

    yield* world.register(late)
    assert.deepStrictEqual(
      [yield* validator.offered(), (yield* validator.header(6)).hash],
      [[], dropped[6].header.hash]
    )
    yield* world.revert()
    yield* wait(40)
    for (const number of [3, 4, 6]) assertKept(yield* world.post(number))
    yield* world.settle(kept, 6)
    assert.isEmpty(yield* validator.codes())
  }
)

test("a revert frees no number that was signed after it", function*(world, validator) {
  yield* world.after(5, { final: 4 })
  yield* world.post(2)
  world.finalizesUpTo = (yield* world.l1.head).number
  yield* world.revert()
  yield* world.certify(1)
  world.finalizesUpTo = Infinity
  yield* world.after(60, { fork: 1 })
  assert.deepStrictEqual([(yield* validator.offer).taken, yield* validator.offered()], [[1], [2, 4]])
})

for (const tip of [3, 4]) {
  test(`settled up to ${tip}: it stops, names the procedure, and goes on by it`, function*(world, validator) {
    yield* world.after(5, { final: 6 })
    yield* world.post(4)
    yield* world.settle(dropped, tip)
    world.chain.fork = 3
    if (tip < 4) yield* world.revert()
    yield* world.after(120, { final: 8 })
    const [{ cure, message }] = yield* validator.alarms()
    assert.include(message, `it contradicts batch ${tip}, which L1 has settled`)
    assert.include(cure, `"Restart the ledger" in docs/rollup/recovery.md`)
    assert.isEmpty(yield* validator.offered())

    yield* validator.start({ restartAt: { batch: tip + 1, height: 6 } })
    yield* wait(35)
    const { data, parent } = yield* validator.ledger.witness(tip + 1)
    assert.deepStrictEqual([data.from, data.to, parent.hash], [6, 6, dropped[tip].header.hash])
    if (tip < 4) yield* world.post(4)
    assert.strictEqual((yield* world.post(6)).stateRoot, blockAt(11 - tip, 3).stateRoot)
    assert.isEmpty(yield* validator.codes())

    const mirror = world.mirror()
    yield* mirror.start()
    yield* wait(310)
    assert.strictEqual((yield* mirror.header(6)).hash, world.live.at(-1).blockHash)
    yield* world.resume()
    yield* world.after(5, { final: 12 })
    yield* world.settleNext()
  })
}

test("a new genesis that counts its heights anew is crossed in the same way", function*(world, validator) {
  yield* world.after(5, { final: 6 })
  yield* world.post(6)
  const blocks = { 1: { parentHash: toHex32(0n), timestamp: 200n }, 2: { timestamp: 210n } }
  yield* world.after(10, { final: 2, fork: 1, blocks })
  assert.deepStrictEqual(yield* validator.codes(), ["SourceForked"])
  const mirror = world.mirror()
  for (const member of [validator, mirror]) yield* member.start({ restartAt: { batch: 7, height: 1 } })
  const { blockHash, stateRoot } = yield* world.post(8)
  assert.deepStrictEqual([stateRoot, blockHash], [blockAt(2, 1).stateRoot, (yield* mirror.header(8)).hash])
})

test(
  "registered with wrong gas, which no hash shows: it computes the batch again before it signs after the revert",
  function*(world, validator) {
    yield* world.after(5, { final: 6, blocks: { 1: { gas: 8n } } })
    yield* world.post(2)
    world.chain.blocks = {}
    yield* world.revert()
    assert.isEmpty(yield* validator.offered())
    yield* wait(75)
    assert.strictEqual((yield* world.post(1)).blockHash, kept[1].header.hash)
  }
)

for (const known of [2, 3]) {
  test(
    `settled, and its checkpoint reverted: one that had read ${known} batches stops, too`,
    function*(world, late, ...others) {
      late.node.final = known
      yield* world.after(5, { final: 4 })
      yield* world.post(2, others)
      yield* world.post(4, others)
      delete late.node.final
      yield* world.after(40, { final: 6, fork: 3 })
      yield* world.settle(dropped, 3)
      yield* world.revert()
      yield* wait(10)
      const { checkpoints, trouble } = yield* late.offer
      assert.isEmpty(checkpoints)
      assert.include(trouble, "has settled")
    },
    { size: 4 }
  )
}
