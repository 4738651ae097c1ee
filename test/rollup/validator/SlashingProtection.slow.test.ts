/** A validator whose signing record is lost, restored, or of an earlier release. */
import { assert } from "@effect/vitest"
import { Effect, Option } from "effect"
import { copyMark } from "../../../src/platform/sql/backup/Copies.ts"
import { database, refusal, test, wait } from "./committee.ts"
import { batchesUpTo, root } from "./model.ts"

/** Returns the alarm's code. */
function* assertStopped(world, validator) {
  const [{ cause, cure, message }] = yield* validator.alarms()
  assert.include(message, "signed.db is lost or old")
  assert.include(cure, `--confirm-record ${cause.code}`)
  assert.deepInclude(yield* validator.offer, { checkpoints: [], trouble: message })
  assert.include(yield* refusal(validator.sign(world.live.at(-1).id, 6)), "signs only")
  assert.strictEqual((yield* validator.ledger.witness(6)).header.number, 6)
  return cause.code
}

test(
  "without its folder, it serves the ledger, and signs only after a confirmation of this loss",
  function*(world, validator) {
    yield* world.after(5, { final: 6 })
    yield* world.post(2)
    yield* world.settle(batchesUpTo(2), 2)
    let confirmation
    for (let loss = 0; loss < 2; loss++) {
      validator.record = validator.batches = undefined
      yield* validator.start({ confirmation })
      confirmation = yield* assertStopped(world, validator)
      yield* validator.start({ confirmation: "another" })
      assert.strictEqual(yield* assertStopped(world, validator), confirmation)
      for (const flags of [{ confirmation }, {}]) {
        yield* validator.start(flags)
        assert.deepStrictEqual([yield* validator.codes(), yield* validator.offered()], [[], [4, 6]])
      }
    }
  }
)

test("one confirmation is enough, even if the operator is quicker than L1's provider", function*(world, validator) {
  yield* world.after(5, { final: 6 })
  yield* world.post(2)
  validator.record = undefined
  yield* validator.start({ widestRange: 0 })
  assert.notInclude(yield* validator.codes(), "SigningRecordIncomplete")
  yield* validator.start()
  yield* validator.start({ confirmation: yield* assertStopped(world, validator) })
  assert.deepStrictEqual(yield* validator.codes(), [])
})

test("notices a folder from a backup", function*(world, validator) {
  yield* world.after(5, { final: 6 })
  for (const number of [2, 4]) yield* world.post(number)
  yield* validator.record`DELETE FROM signed WHERE number = 4`
  validator.batches = undefined
  yield* validator.start()
  yield* assertStopped(world, validator)
})

test("notices that the record alone is lost, although L1 has no signature", function*(world, validator) {
  yield* world.after(5, { final: 6 })
  yield* validator.sign(root.id, 2)
  validator.record = undefined
  yield* validator.start()
  yield* validator.start({ confirmation: yield* assertStopped(world, validator) })
  assert.isEmpty(yield* validator.codes())
})

function* backUp({ record }) {
  const copy = yield* database
  for (const { name, sql } of yield* record`SELECT name, sql FROM sqlite_master WHERE type = 'table'`) {
    yield* copy.unsafe(sql)
    for (const row of yield* record`SELECT * FROM ${record(name)}`)
      yield* copy`INSERT INTO ${copy(name)} ${copy.insert(row)}`
  }
  return copy
}

test(
  "a backup that replaces a lost record does not end the alarm, and the complete record does",
  function*(world, validator) {
    yield* world.after(5, { final: 6 })
    yield* validator.sign(root.id, 2)
    const backup = yield* backUp(validator)
    yield* validator.sign(root.id, 4)
    const complete = validator.record
    const codes = new Set()
    for (const record of [undefined, backup]) {
      validator.record = record
      yield* validator.start()
      codes.add(yield* assertStopped(world, validator))
    }
    assert.strictEqual(codes.size, 1)
    validator.record = complete
    yield* validator.start()
    assert.deepStrictEqual([yield* validator.codes(), yield* validator.offered()], [[], [2, 4, 6]])
  }
)

test(
  "a copy from `lignum backup` needs a new confirmation each time, although nothing shows a later signature",
  function*(world, validator) {
    yield* world.after(5, { final: 6 })
    yield* validator.sign(root.id, 2)
    const copies = [yield* backUp(validator), yield* backUp(validator)]
    yield* validator.sign(root.id, 4)
    let confirmation
    for (const record of copies) {
      yield* record`CREATE TABLE ${record(copyMark)} (unused)`
      yield* Object.assign(validator, { record, batches: undefined }).start({ confirmation })
      assert.deepStrictEqual(yield* validator.codes(), ["SigningRecordIncomplete"])
      confirmation = yield* assertStopped(world, validator)
      yield* validator.start()
      assert.strictEqual(yield* assertStopped(world, validator), confirmation)
      for (const flags of [{ confirmation }, {}]) {
        yield* validator.start(flags)
        assert.deepStrictEqual([yield* validator.codes(), yield* validator.offered()], [[], [2, 4, 6]])
      }
    }
  }
)

test("notices a backup that has the last signed number, and lacks a higher one", function*(world, validator) {
  yield* world.after(5, { final: 6 })
  yield* validator.sign(root.id, 2)
  const backup = yield* backUp(validator)
  yield* validator.start()
  for (const number of [4, 2]) yield* validator.sign(root.id, number)
  validator.record = backup
  yield* validator.start()
  yield* validator.start({ confirmation: yield* assertStopped(world, validator) })
  yield* world.post(4)
  yield* world.settle(batchesUpTo(4), 4)
  assert.isEmpty(yield* validator.codes())
})

test(
  "keeps the alarm of a lost folder when a backup replaces the record, and when the batches go",
  function*(world, validator) {
    yield* world.after(5, { final: 6 })
    yield* world.post(2)
    const backup = yield* backUp(validator)
    yield* validator.sign(world.live[1].id, 4)
    validator.record = validator.batches = undefined
    for (const files of [{}, { record: backup }, { batches: undefined }]) {
      yield* Object.assign(validator, files).start()
      yield* assertStopped(world, validator)
    }
  }
)

test("a code in the unit file does not confirm a backup from the time of its alarm", function*(world, validator) {
  yield* world.after(5, { final: 6 })
  yield* validator.sign(root.id, 2)
  validator.record = undefined
  yield* validator.start()
  const confirmation = yield* assertStopped(world, validator)
  const backup = yield* backUp(validator)
  yield* validator.start({ confirmation })
  yield* validator.sign(root.id, 4)
  validator.record = backup
  yield* validator.start({ confirmation })
  assert.notStrictEqual(yield* assertStopped(world, validator), confirmation)
})

test(
  "asks for a confirmation of a new record if its provider has no old certificates",
  function*(world, validator, other) {
    yield* world.after(5, { final: 6 })
    yield* world.post(2)
    yield* world.settle(batchesUpTo(2), 2)
    const logsFrom = (yield* world.l1.head).number + 1
    for (let i = 0; i < 300; i++) yield* world.l1.mine
    validator.record = validator.batches = undefined
    for (const member of [validator, other]) {
      yield* member.start({ logsFrom })
      yield* wait(40)
    }
    yield* assertStopped(world, validator)
    assert.deepStrictEqual(yield* other.offered(), [4, 6])
  },
  { size: 2 }
)

test("notices that both databases are lost, although it remembers what it has read of L1", function*(world, validator) {
  let view = Option.none()
  validator.memory = {
    recall: () => Effect.succeed(view),
    remember: (_, text) => Effect.sync(() => view = Option.some(text))
  }
  yield* world.after(5, { final: 6 })
  yield* world.post(2)
  yield* world.settle(batchesUpTo(2), 2)
  for (let i = 0; i < 300; i++) yield* world.l1.mine
  yield* validator.start()
  assert.isTrue(Option.isSome(view))
  validator.record = validator.batches = undefined
  yield* validator.start()
  assert.deepStrictEqual(yield* validator.codes(), ["SigningRecordIncomplete"])
  yield* validator.start({ confirmation: yield* assertStopped(world, validator) })
  assert.deepStrictEqual(yield* validator.offered(), [4, 6])
})

test("needs no confirmation to start late, or without its batches", function*(world, first, ...others) {
  yield* world.after(5, { final: 4 })
  yield* world.post(2, others)
  first.record = first.batches = others[0].batches = undefined
  for (const member of [first, others[0]]) {
    yield* member.start()
    assert.deepStrictEqual([yield* member.codes(), yield* member.offered()], [[], [4]])
  }
}, { size: 4 })

test("is bound by signatures that an earlier release has stored without their generation", function*(world, validator) {
  yield* world.after(5, { final: 4 })
  yield* validator.sign(root.id, 4)
  yield* validator.record`DROP TABLE record_migrations`
  yield* validator.record`ALTER TABLE signed DROP COLUMN generation`
  yield* validator.start()
  yield* world.after(40, { fork: 3 })
  assert.deepStrictEqual([(yield* validator.offer).taken, yield* validator.offered()], [[4], [2]])
})
