/** Validators and mirrors while the terms change. Each block of the model has 7 gas, and takes 10 seconds. */
import { assert } from "@effect/vitest"
import { Duration } from "effect"
import { refusal, test, wait } from "./committee.ts"

const change = (fromBatch, values) => ({
  fromBatch,
  floor: 1_000n,
  blockGas: 100,
  blockTime: Duration.seconds(10),
  ...values
})
const dearer = [change(3, { floor: 9_000n })]

function* fieldOf(member, name, ...numbers) {
  const values = []
  for (const number of numbers) values.push(Number((yield* member.header(number))[name]))
  return values
}

test("changes price and size in both directions, without a restart", function*(world, validator) {
  const slow = Duration.seconds(40)
  validator.termsFile = [
    change(2, { floor: 9_000n, blockTime: slow }),
    change(4, { floor: 5n, blockGas: 14, blockTime: slow }),
    change(6)
  ]
  yield* wait(5)
  yield* world.after(5, { final: 20 })
  assert.deepStrictEqual(yield* fieldOf(validator, "proverPrice", 1, 2, 3, 4, 5, 6), [1_000, 9_000, 9_000, 5, 5, 1_000])
  assert.deepStrictEqual(yield* fieldOf(validator, "proverGasUsed", 1, 2, 3, 4, 5, 6), [7, 21, 28, 14, 14, 7])
  assert.isEmpty(yield* validator.codes())
})

test("keeps its terms through a restart when the file is lost, edited or unreadable", function*(world, validator) {
  validator.termsFile = dearer
  yield* world.after(5, { final: 2 })
  for (const file of [[], [change(3, { floor: 2n }), change(9)], new Error("no JSON")]) {
    validator.termsFile = file
    yield* validator.start()
    yield* world.after(5, { final: world.chain.final + 1 })
    assert.deepStrictEqual(yield* validator.codes(), ["TermsUnusable"])
    assert.deepStrictEqual(yield* fieldOf(validator, "proverPrice", world.chain.final), [9_000])
  }
  validator.termsFile = dearer
  yield* wait(5)
  assert.isEmpty(yield* validator.codes())
})

test(
  "a change that L1 has overtaken begins after its newest checkpoint, also for a new mirror",
  function*(world, validator) {
    yield* world.after(5, { final: 8 })
    yield* world.post(4)
    validator.termsFile = dearer
    yield* wait(5)
    assert.deepStrictEqual(yield* fieldOf(validator, "proverPrice", 4, 5), [1_000, 9_000])
    assert.strictEqual(yield* validator.file(5), "sound 5")
    yield* world.post(6)
    const mirror = world.mirror()
    yield* mirror.start()
    yield* wait(320)
    assert.strictEqual((yield* mirror.header(8)).hash, (yield* validator.header(8)).hash)
  }
)

test(
  "a split of two and two ends with the file, although a stranger has had both sides sign",
  function*(world, ...all) {
    const early = world.mirror()
    all[0].termsFile = all[1].termsFile = dearer
    yield* wait(5)
    yield* early.start()
    yield* world.after(5, { final: 8 })
    const { id } = yield* world.post(2)
    for (const { sign } of all) yield* sign(id, 4)
    assert.deepStrictEqual(yield* fieldOf(early, "proverPrice", 4), [1_000])

    all[2].termsFile = dearer
    yield* wait(60)
    const { blockHash } = yield* world.post(5)
    assert.deepStrictEqual(yield* all[3].codes(), ["SourceForked"])
    all[3].termsFile = dearer
    const fresh = world.mirror()
    yield* fresh.start()
    yield* wait(5)
    for (const member of [...all, early, fresh]) {
      assert.include(yield* member.header(5), { hash: blockHash, proverPrice: 9_000n })
      assert.isEmpty(yield* member.codes())
    }
  },
  { size: 4 }
)

test("LK-7: a mirror that gets a key signs only once its operator has accepted the terms", function*(world, validator) {
  validator.termsFile = dearer
  yield* world.after(5, { final: 8 })
  const mirror = world.mirror()
  yield* mirror.start()
  assert.deepStrictEqual(yield* fieldOf(mirror, "proverPrice", 4), [9_000])

  yield* validator.stop()
  mirror.key = validator.key
  yield* mirror.start()
  assert.include(yield* mirror.codes(), "TermsNotAccepted")
  for (const asking of [mirror.offer, mirror.sign(world.tip.id, 4)]) {
    assert.include(yield* refusal(asking), "has not accepted the terms")
  }

  mirror.termsFile = dearer
  yield* wait(10)
  assert.isEmpty(yield* mirror.codes())
  yield* mirror.sign(world.tip.id, 4)
  mirror.termsFile = []
  yield* mirror.start()
  yield* wait(5)
  assert.deepStrictEqual(yield* mirror.codes(), ["TermsUnusable"], "a lost file takes no consent back")
})

test("a validator that took a change alone follows the others once the team takes it back", function*(world, ...all) {
  all[3].termsFile = dearer
  yield* wait(5)
  yield* world.after(5, { final: 6 })
  yield* world.post(4)
  all[3].termsFile = [...dearer, change(3)]
  yield* wait(10)
  assert.isEmpty(yield* all[3].codes())
  assert.deepStrictEqual((yield* all[3].offer).checkpoints.map(({ id }) => id), [
    (yield* all[0].offer).checkpoints[0].id
  ])
}, { size: 4 })

test("registered batches that are too large to prove are cut anew after the revert", function*(world, validator) {
  validator.termsFile = [change(1, { blockTime: Duration.seconds(40) })]
  yield* wait(5)
  yield* world.after(5, { final: 12 })
  yield* world.post(2)
  validator.termsFile = [...validator.termsFile, change(1)]
  yield* world.revert()
  yield* wait(60)
  yield* world.post(1)
  assert.deepStrictEqual(
    [yield* fieldOf(validator, "proverGasUsed", 1, 2, 12), yield* validator.codes()],
    [[7, 7, 7], []]
  )
})
