/** A validator's witnesses are made again when they are missing, damaged or suspect. */
import { assert } from "@effect/vitest"
import { sha256 } from "viem/utils"
import { test, wait } from "./committee.ts"
import { batchesUpTo } from "./model.ts"

test("makes a missing file again unasked, and a damaged one after its download", function*(world, validator) {
  yield* world.after(5, { final: 3 })
  validator.files.delete(1)
  validator.files.set(2, Buffer.from("sound 7"))
  yield* validator.file(2)
  yield* wait(1)
  assert.strictEqual(yield* validator.file(2), "sound 2")
  for (let i = 0; i < 20; i++) yield* validator.file(3)
  yield* wait(70)
  assert.deepStrictEqual(world.chain.witnessed.slice(3), ["sound 2", "sound 1"])
})

test(
  "asks again for the next update's witnesses while nothing settles, and keeps them if that fails",
  function*(world, validator) {
    yield* world.after(5, { final: 6, client: "faulty" })
    for (const number of [2, 4]) yield* world.post(number)
    yield* world.after(200, { client: undefined })
    assert.deepStrictEqual([yield* validator.file(1), yield* validator.codes()], ["faulty 1", []])
    yield* world.after(360, { client: "sound" })
    assert.deepStrictEqual([yield* validator.file(2), yield* validator.file(3)], ["sound 2", "faulty 3"])
    assert.strictEqual((yield* validator.ledger.witness(1)).file.sha256, sha256(Buffer.from("sound 1")))
    yield* world.settle(batchesUpTo(4), 4)
    yield* wait(800)
    assert.lengthOf(world.chain.witnessed, 6 + 2 + 2)
  },
  { maxBlocks: 2 }
)

test("signs without witnesses, and gets them when the node has them", function*(world, validator) {
  yield* world.after(30, { final: 4, client: undefined })
  assert.deepStrictEqual([yield* validator.codes(), (yield* validator.offer).trouble], [["WitnessMissing"], undefined])
  yield* world.post(4)
  yield* world.after(12, { client: "sound" })
  assert.deepStrictEqual([yield* validator.codes(), validator.files.size], [[], 4])
})

test("suspects no witness while the proofs of long batches are on time", function*(world, validator) {
  Object.assign(world.join.rollup, {
    checkpointInterval: 40,
    parameters: { ...world.join.rollup.parameters, targetLag: 1_800 }
  })
  yield* validator.start()
  yield* world.after(5, { final: 40 })
  yield* world.post(40)
  yield* wait(300)
  assert.lengthOf(world.chain.witnessed, 40)
})

test("sends the rest of a file to a client that has its start", function*(world, validator) {
  yield* world.after(5, { final: 2 })
  const get = (headers) => world.client.get(`${validator.url}/witness-file?block=1`, { headers })
  const { etag } = (yield* get({})).headers
  for (
    const [range, tag, status, text] of [
      ["bytes=3-", etag, 206, "nd 1"],
      ["bytes=3-", "\"another file\"", 200, "sound 1"],
      ["bytes=7-", etag, 200, "sound 1"],
      ["bytes=-3", etag, 200, "sound 1"]
    ]
  ) {
    const answer = yield* get({ range, "if-range": tag })
    assert.deepStrictEqual([answer.status, yield* answer.text], [status, text], range)
  }
})
