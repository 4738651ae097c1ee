/** Behind a validator's URL, one node names the final block, and another one serves blocks by their numbers. */
import { assert } from "@effect/vitest"
import { refusal, test } from "./committee.ts"
import { batchesUpTo, blockAt, root } from "./model.ts"

test("a validator makes no batch of a stale backend's blocks, and goes on after the repair", function*(its, alice) {
  yield* its.after(60, { final: 2 })
  yield* its.after(60, { final: 4, fork: 3, tags: {} })
  assert.deepStrictEqual([(yield* alice.offer).newest, yield* alice.codes()], [2, ["SourceBehind"]])
  yield* its.after(10, { fork: undefined })
  assert.isEmpty(yield* alice.codes())
  assert.strictEqual((yield* its.post(4)).blockHash, batchesUpTo(4)[4].header.hash)
})

for (const final of [4, 400]) {
  test(
    `it does not sign stale batches that an earlier version has stored, if block ${final} is final`,
    function*(its, alice) {
      yield* its.after(60, { final: 4, fork: 3, namesHash: false })
      assert.include(yield* alice.offered(), 4)
      Object.assign(its.chain, { final, tags: {}, namesHash: true })
      assert.include(yield* refusal(alice.sign(root.id, 4)), "do not lead to the block that it names as final")
    }
  )
}

test("far behind, it signs while it catches up, but nothing of a stale backend", function*(its, alice) {
  yield* its.after(60, { final: 3_000, countsFor: "1 second", blocks: { 1: blockAt(1, 1), 2: blockAt(2, 1) } })
  assert.deepStrictEqual([yield* alice.offered(), yield* alice.codes()], [[], ["SourceBehind"]])
  yield* its.after(20, { blocks: undefined })
  assert.strictEqual((yield* its.post(2)).stateRoot, blockAt(2).stateRoot)
  assert.isAtMost(
    Math.max(...its.chain.counted),
    8 * 35,
    "it has traced only what 35 seconds allow, at eight blocks a second"
  )
}, { schedule: { KZG: 1 } })

test("a reorg within the depth raises no alarm, also to a shorter chain", function*(its, alice) {
  yield* its.after(60, { final: 4, depth: 5 })
  for (const reorg of [{ final: 6, fork: 8 }, { final: 4, fork: 7 }, { final: 8 }]) {
    yield* its.after(25, reorg)
    assert.isEmpty(yield* alice.codes())
  }
  yield* its.post(6)
})
