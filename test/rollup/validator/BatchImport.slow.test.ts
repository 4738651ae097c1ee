/** `--import-from`. The committee has one validator, so no peer has the batches. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { Header } from "../../../src/domain/Block.ts"
import { addBlocks } from "../../../src/domain/Checkpoint.ts"
import { test } from "./committee.ts"
import { batchesUpTo } from "./model.ts"

const real = batchesUpTo(12)

/** Batch 4 is settled, and batch 8 has a checkpoint. The vault has their fees. */
function* age(committee, extra = 0n) {
  yield* committee.after(10, { final: 8 })
  yield* committee.call({ _tag: "Fund", amount: real[8].totals.fees + extra })
  for (const number of [2, 4, 6, 8]) yield* committee.post(number)
  yield* committee.settle(real, 4)
}

function* move(member, file, options = {}) {
  const between = (first, last) =>
    Effect.succeed(file.filter(({ header: { number } }) => first <= number && number <= last))
  member.batches = undefined
  member.files.clear()
  yield* member.start({ ...options, old: { path: "old", between } })
  yield* member.committee.after(30, {})
}

/** The true blocks of batch 9, with ten times their fees. */
const header = new Header({ ...real[9].header, proverFees: 10n * real[9].header.proverFees })
const forged = { ...real[9], header, totals: addBlocks(real[8].totals, [header]) }

const hashesOf = function*(member) {
  return (yield* member.stored()).map((batch) => batch.header.hash)
}

for (const oldest of [3, 5, 7, 9]) {
  test(`it goes on with a node that has pruned the blocks before ${oldest}`, function*(committee, alice) {
    yield* age(committee)
    yield* committee.after(1, { final: 10, oldest })
    yield* move(alice, real)
    assert.deepStrictEqual((yield* alice.stored()).slice(4), real.slice(4, 11))
    assert.strictEqual((yield* committee.post(10)).blockHash, real[10].header.hash)
  })
}

test("it takes no field that a hash does not cover, and makes the witnesses again", function*(committee, alice) {
  yield* age(committee)
  yield* committee.after(1, { oldest: 3, client: "clean" })
  yield* move(alice, real.map((batch) => ({ ...batch, totals: forged.totals, from: 1, isCut: true, surcharge: 5n })))
  assert.deepStrictEqual((yield* alice.stored()).slice(3), real.slice(3, 9))
  assert.strictEqual(yield* alice.file(5), "clean 5")
  assert.deepStrictEqual(yield* alice.codes(), [])
})

const unusable = {
  "is of another chain": batchesUpTo(8, 3),
  "lacks the settled batch": real.slice(0, 4),
  "has false heights": real.map((batch) => ({ ...batch, height: batch.height + 1 }))
}
for (const [fault, file] of Object.entries(unusable)) {
  test(`it imports nothing from a file that ${fault}, and then takes a sound one`, function*(committee, alice) {
    yield* age(committee)
    yield* committee.after(1, { oldest: 3 })
    yield* move(alice, file)
    assert.lengthOf(yield* alice.stored(), 1)
    yield* alice.start({ old: { path: "other", between: () => Effect.succeed(real) } })
    assert.deepStrictEqual((yield* alice.stored()).slice(4), real.slice(4, 9))
  })
}

const file = [...real.slice(0, 9), forged]

test("it computes a thief's batch again, even if the vault could pay for it", function*(committee, alice) {
  yield* age(committee, header.proverFees)
  yield* committee.settle(real, 8)
  yield* committee.steal(forged)
  yield* committee.after(1, { final: 10, oldest: 3 })
  yield* move(alice, file)
  assert.strictEqual((yield* hashesOf(alice))[9], real[9].header.hash)
  assert.include(yield* alice.codes(), "SourceForked")

  yield* move(alice, file.with(8, { ...real[8], height: 1 }))
  assert.notInclude(yield* hashesOf(alice), header.hash)
})

test("it takes no unpaid batch, even if L1 has settled it or the node has pruned it", function*(committee, alice) {
  yield* age(committee)
  yield* committee.steal(forged)
  yield* committee.after(1, { final: 10, oldest: 10 })
  yield* move(alice, file)
  assert.notInclude(yield* hashesOf(alice), header.hash)

  yield* committee.settle(file, 9)
  yield* committee.after(1, { oldest: 3 })
  yield* move(alice, file)
  assert.strictEqual((yield* hashesOf(alice))[9], real[9].header.hash)
  assert.include(yield* alice.codes(), "SourceForked")
})

test("it keeps a restart of the ledger, before and after its upgrade", function*(committee, alice) {
  const restartAt = { batch: 9, height: 20 }
  yield* age(committee, 10n ** 9n)
  yield* committee.after(10, { final: 25, fork: 2 })
  yield* alice.start({ restartAt })
  yield* committee.post((yield* alice.offered())[0])
  yield* committee.after(1, { oldest: 21 })
  const restarted = yield* alice.stored()
  yield* move(alice, restarted, { restartAt })
  assert.deepStrictEqual((yield* alice.stored()).slice(9), restarted.slice(9))

  yield* committee.resume()
  yield* move(alice, restarted)
  yield* committee.settleNext()
  assert.deepStrictEqual(yield* alice.codes(), [])
})

test("it waits for a node that is down or still syncs", function*(committee, alice) {
  yield* age(committee)
  yield* committee.after(1, { final: 3, isDown: true, oldest: 3 })
  yield* move(alice, real)
  yield* committee.after(60, { isDown: false })
  assert.isNotEmpty(yield* alice.codes())
  yield* committee.after(120, { final: 10 })
  yield* committee.post(10)
  assert.deepStrictEqual(yield* alice.codes(), [])
})
