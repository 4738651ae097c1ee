/** Validators under a schedule. Each block of the model has 7 gas, and each even one has 3 units of the work `KZG`. */
import { assert } from "@effect/vitest"
import { Duration, Effect, Layer } from "effect"
import { HttpClient } from "effect/http"
import { cureOf } from "../../../src/domain/Condition.ts"
import { readL2GasCost } from "../../../src/rollup/posting/GasCostRoute.ts"
import { KnownTerms } from "../../../src/rollup/terms/KnownTerms.ts"
import { gwei, openPoster } from "../posting/committeePoster.ts"
import { test, wait } from "./committee.ts"

const schedule = { KZG: 10 }
const change = (fromBatch, values = {}) => ({
  fromBatch,
  floor: 1_000n,
  blockGas: 100,
  blockTime: Duration.seconds(10),
  ...values
})
const adopted = [change(3, { schedule })]

function* gasOf(member, ...numbers) {
  const values = []
  for (const number of numbers) values.push(Number((yield* member.header(number)).proverGasUsed))
  return values
}

test("a surcharge counts for the fees, and fills a batch", function*(world, validator) {
  validator.termsFile = [change(3, { schedule, blockGas: 50, blockTime: Duration.hours(1) })]
  yield* wait(5)
  yield* world.after(5, { final: 6 })
  const batches = (yield* validator.stored()).slice(1)
  const rows = batches.map((
    { header, height, surcharge }
  ) => [height, header.proverGasUsed, surcharge, header.proverFees])
  assert.deepStrictEqual(rows, [[1, 7n, undefined, 7_000n], [2, 37n, 30n, 37_000n], [4, 44n, 30n, 44_000n]])
  assert.isEmpty(yield* validator.codes())
}, { schedule })

test("a block that does not fit is counted again under the terms of the next batch", function*(world, validator) {
  const slow = { blockGas: 20, blockTime: Duration.hours(1) }
  validator.termsFile = [
    change(1, { ...slow, schedule }),
    change(2, { ...slow, schedule: { KZG: 20 } }),
    change(4, slow)
  ]
  yield* wait(5)
  yield* world.after(5, { final: 7 })
  assert.deepStrictEqual(yield* gasOf(validator, 1, 2, 3, 4), [7, 67, 7, 14])
})

test("without a schedule, and before its first batch, the node is asked to count nothing", function*(world, validator) {
  validator.termsFile = adopted
  yield* wait(5)
  yield* world.after(5, { final: 4 })
  assert.deepStrictEqual([yield* gasOf(validator, 1, 2, 3, 4), world.chain.counted], [[7, 7, 7, 37], [3, 4]])
})

test(
  "a late validator, a new one that reads from the start, and a mirror all reach the same batches",
  function*(world, ...all) {
    const [late, renewed] = all.slice(2)
    for (const member of [all[0], all[1], renewed]) member.termsFile = adopted
    const mirror = world.mirror()
    yield* mirror.start()
    yield* world.after(35, { final: 8 })
    const { blockHash } = yield* world.post(6, [all[0], all[1], renewed])
    assert.deepStrictEqual(yield* late.codes(), ["SourceForked"])

    late.termsFile = adopted
    renewed.batches = undefined
    yield* renewed.start()
    yield* wait(10)
    for (const member of [...all, mirror]) {
      assert.deepStrictEqual([(yield* member.header(6)).hash, yield* gasOf(member, 2, 4, 8)], [blockHash, [7, 37, 37]])
      assert.isEmpty(yield* member.codes())
    }
  },
  { size: 4 }
)

test(
  "checkpointed batches keep their gas when a schedule comes late, and get the surcharge after a revert",
  function*(world, validator) {
    yield* world.after(5, { final: 6 })
    yield* world.post(4)
    validator.termsFile = adopted
    yield* wait(5)
    assert.deepStrictEqual([yield* gasOf(validator, 4, 6), yield* validator.codes()], [[7, 37], []])
    // A batch that gives way to its node would make the validator wait, and report a fork meanwhile.
    world.finalizesUpTo = (yield* world.l1.head).number
    yield* world.revert()
    assert.notInclude(yield* validator.codes(), "SourceForked")
    world.finalizesUpTo = Infinity
    yield* wait(60)
    assert.deepStrictEqual([yield* gasOf(validator, 4), yield* validator.codes()], [[37], []])
  }
)

test("`post` asks only the validators that have the schedule", function*(world, ...all) {
  for (const member of all.slice(0, 2)) member.termsFile = adopted
  const poster = yield* openPoster(world)
  const terms = yield* KnownTerms.follow(world.join.rollup, Effect.succeed(adopted))
  yield* poster.start({ terms })
  yield* world.after(120, { final: 4 })
  assert.deepStrictEqual((yield* poster.registered).map(({ number }) => number), [2])
  all[2].termsFile = adopted
  yield* wait(120)
  assert.include((yield* poster.registered).at(-1), { number: 4, totalProverGas: 58n })
}, { size: 4 })

test(
  "after a split, the poster names the first batch that no one has signed, also while L1 lags",
  function*(world, ...all) {
    const poster = yield* openPoster(world)
    let file = []
    const terms = yield* KnownTerms.follow({ ...world.join.rollup, schedule }, Effect.sync(() => file))
    yield* poster.setPrice(500n)
    yield* poster.start({ terms, maxFeePerGas: 100n * gwei })
    yield* world.after(20, { final: 2 })
    for (const { node } of all.slice(2)) node.usage = { KZG: 4n }
    yield* world.after(20, { final: 6 })
    assert.isEmpty(yield* poster.registered)
    const { cause } = (yield* poster.alarms).find(({ cause }) => cause._tag === "QuorumMissing")
    assert.match(cureOf(cause), /gas schedule.*--schedule none --from-batch 3 --replace/)

    file = [change(3)]
    for (const member of all) member.termsFile = file
    yield* poster.setPrice(1n)
    yield* wait(120)
    assert.deepStrictEqual([(yield* poster.registered).at(-1).number, yield* poster.alarms], [6, []])
  },
  { schedule, size: 4 }
)

const faults = {
  "has no state": { countsFrom: 100 },
  "lacks the counter": { usage: { MODEXP: 0n } }
}

for (const [what, fault] of Object.entries(faults)) {
  test(
    `beside a node that ${what}, it signs no guess, and the printed command ends the schedule`,
    function*(world, validator) {
      yield* world.after(5, { final: 2 })
      yield* world.after(20, { final: 6, ...fault })
      const [{ cause }, ...others] = yield* validator.alarms()
      assert.deepStrictEqual([cause._tag, others, yield* validator.offered()], ["SurchargeUnknown", [], [2]])
      validator.termsFile = [change(Number(/--schedule none --from-batch (\d+)/.exec(cureOf(cause))[1]))]
      yield* wait(15)
      assert.deepStrictEqual([yield* gasOf(validator, 2, 4, 6), yield* validator.codes()], [[37, 7, 7], []])
      yield* world.post(6)
    },
    { schedule }
  )
}

test(
  "SurchargeUnknown lasts while the node does not count, and ends once another fault hides it",
  function*(world, validator) {
    yield* world.after(5, { final: 2 })
    yield* world.after(130, { final: 6, countsFrom: 100 })
    assert.include(yield* validator.codes(), "SurchargeUnknown")
    yield* world.after(130, { countsFrom: 0, isDown: true })
    assert.notInclude(yield* validator.codes(), "SurchargeUnknown")
  },
  { schedule }
)

test(
  "beside a pruned node, it copies the old batches from another validator, and counts the new ones",
  function*(world, ...all) {
    all[3].node.countsFrom = 5
    yield* world.after(5, { final: 6 })
    yield* world.post(4)
    yield* wait(20)
    assert.deepStrictEqual([yield* gasOf(all[3], 4, 6), yield* all[3].codes()], [[37, 37], []])
  },
  { schedule, size: 4 }
)

test("the last batch before a pause has its surcharge, too", function*(world, validator) {
  validator.termsFile = [change(1, { schedule, blockTime: Duration.seconds(100) })]
  yield* world.after(1_200, { final: 2 })
  assert.include(yield* world.post(1), { totalProverGas: 44n })
}, { closeOnPause: true })

test("the cost of a unit of L2 gas spreads the surcharges, and one validator cannot move it", function*(world, ...all) {
  const onL1 = { refund: 60n, checkpoint: 10n, topUp: 14_000n, baseFee: 3n }
  const read = (cost) =>
    readL2GasCost({ cost: Effect.succeed(cost), urls: () => all.map(({ url }) => url) }).pipe(
      Effect.catch(({ reason }) => Effect.succeed(reason)),
      Effect.provide(Layer.succeed(HttpClient.HttpClient, world.client))
    )
  assert.match(yield* read(undefined), /base fee/)
  assert.match(yield* read(onL1), /no validator serves a batch/)
  all[0].node.usage = { KZG: 1_000_000n }
  yield* world.after(5, { final: 4 })
  // 28 gas have surcharges of 60. The two batches without one get 7,000 wei each from the fund.
  assert.deepStrictEqual(yield* read(onL1), {
    proving: 1_000n,
    surcharges: 2_143n,
    settlement: 510n,
    total: 3_653n,
    baseFee: 3n
  })
}, { schedule, size: 4 })
