/**
 * Each condition in the statements of the signing record. The database is real, and the store of batches is a stand-in.
 */
import { assert, it } from "@effect/vitest"
import { Effect, Logger, Result } from "effect"
import { CertificateCheck } from "../../../src/chains/l1/RollupView.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { mostTaken } from "../../../src/domain/source/OfferedCheckpoints.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { blockOf, nameOf } from "../../../src/rollup/validator/SigningRecord.ts"
import { noTrace } from "../../../src/rollup/validator/SigningTrace.ts"
import { SlashingProtection } from "../../../src/rollup/validator/SlashingProtection.ts"
import { database } from "./committee.ts"
import { batchesUpTo, checkpointOf, root } from "./model.ts"

const [own, other] = validatorKeys("guards", 2).map(({ publicKey }) => ({
  chainId: 1n,
  registry: zeroAddress,
  publicKey
}))
const batches = batchesUpTo(6)
const forked = batchesUpTo(6, 1)
const at = (number, all = batches) => checkpointOf(root, all[number])
const rival = (number) => at(number, forked)
const storeOf = (all) => ({ at: (...numbers) => Effect.succeed(numbers.flatMap((number) => all[number] ?? [])) })

/** A record whose store of batches has no trace, unless the test gives it one. */
const open = (sql, signatory = own, { confirmation, ...known } = {}) => {
  const kept = { trace: noTrace, ...known }
  const store = {
    lastSigned: () => Effect.succeed(kept.last),
    traceOf: () => Effect.sync(() => kept.trace),
    putTrace: (_, trace) => Effect.sync(() => kept.trace = trace),
    noteSigned: (_, _number, trace) => Effect.sync(() => kept.trace = trace)
  }
  return Effect.map(
    SlashingProtection.open({ sql, signatory, store }, confirmation),
    (record) => Object.assign(record, { kept })
  )
}

/** Each test gets a record, and another key's record in the same file. Every certificate counts as valid. */
const test = (name, body) =>
  it.effect(name, () =>
    Effect.gen(function*() {
      const sql = yield* database
      yield* body(yield* open(sql), yield* open(sql, other), sql)
    }).pipe(
      Effect.provide([Alarms.layer, Logger.layer([])]),
      Effect.provideService(CertificateCheck, () => Result.void)
    ))

const signs = (record, ...note) => Effect.isSuccess(record.note(...note))

/** L1 has settled up to `tip`, and the view has the certificates of `certified`, all with this key's signature. */
const audit = (record, { certified = [], generation = 0, tip = 0, ...more }) => {
  const rollup = {
    generation,
    tip: { number: tip },
    behind: root,
    beyond: [at(6)].map((checkpoint) => ({ checkpoint })),
    ...more
  }
  const seen = certified.map((number) => ({ checkpoint: at(number), certificate: { signers: 3n } }))
  return record.audit(rollup, seen, [{ epoch: 0n, publicKeys: [own.publicKey, other.publicKey] }])
}

test("a signature binds until a later generation is final", function*(record) {
  yield* record.note(at(2), 1, 0)
  assert.isFalse(yield* signs(record, rival(2), 2, 0))
  assert.isFalse(yield* signs(record, rival(2), 2, 1))
  assert.isTrue(yield* signs(record, rival(2), 2, 2))
  assert.isFalse(yield* signs(record, at(2), 2, 2), "the new batch binds in its place")
})

test("the same batch, signed again after a revert, binds for the later generation", function*(record) {
  yield* record.note(at(2), 0, 0)
  yield* record.note(at(2), 1, 0)
  assert.isFalse(yield* signs(record, rival(2), 1, 1))
})

test("a signature in a generation that a reorganisation has undone still binds", function*(record) {
  yield* record.note(at(2), 1, 0)
  yield* record.note(at(2), 0, 0)
  assert.isFalse(yield* signs(record, rival(2), 1, 1))
})

test("a signature binds only its key, and only its number", function*(record, others) {
  yield* others.note(at(2), 0, 0)
  yield* record.note(at(1), 0, 0)
  assert.isTrue(yield* signs(record, rival(2), 0, 0))
  assert.isTrue(yield* signs(others, at(2), 0, 0))
})

test(
  "the bound numbers are this key's, after the head, and of a generation that is not over",
  function*(record, others) {
    for (const [number, generation] of [[5, 2], [2, 1], [3, 0], [4, 1]]) yield* record.note(at(number), generation, 0)
    yield* others.note(at(6), 1, 0)
    assert.deepStrictEqual(yield* record.signedAfter(at(2), 1), [4, 5])
    assert.deepStrictEqual(yield* record.takenAfter(at(2), 1, storeOf(forked)), [4, 5])
    assert.deepStrictEqual(yield* record.takenAfter(at(2), 1, storeOf(batches)), [])
  }
)

test("of very many bound numbers, the lowest are told", function*(record, _, sql) {
  const rows = Array.from({ length: mostTaken + 1 }, (_, i) => ({
    signatory: nameOf(own),
    number: i + 1,
    block: "x",
    generation: 0
  }))
  yield* sql`INSERT INTO signed ${sql.insert(rows)}`
  const lowest = rows.slice(0, mostTaken).map(({ number }) => number)
  assert.deepStrictEqual(yield* record.signedAfter(root, 0), lowest)
  let asked
  yield* record.takenAfter(root, 0, { at: (...numbers) => Effect.sync(() => (asked = numbers, [])) })
  assert.deepStrictEqual(asked, lowest)
})

test(
  "a key is bound to a batch by its own signature of that very batch, until that generation is over",
  function*(record, others, sql) {
    yield* record.note(at(2), 1, 0)
    yield* others.note(at(3), 1, 0)
    yield* sql`INSERT INTO signed VALUES (${nameOf(own)}, 5, ${blockOf(at(4))}, 1)`
    const asked = [[batches[2], 1], [batches[2], 2], [forked[2], 1], [batches[3], 1], [batches[4], 1]]
    const answers = yield* Effect.forEach(asked, ([batch, final]) => record.isBoundTo(root, batch, final))
    assert.deepStrictEqual(answers, [true, false, false, false, false])
  }
)

test("an audit dates only this key's unsettled rows that have no generation", function*(record, _, sql) {
  const rows = [[own, 1, null], [own, 2, null], [own, 3, 1], [other, 4, null]]
  for (const [by, number, generation] of rows)
    yield* sql`INSERT INTO signed VALUES (${nameOf(by)}, ${number}, 'x', ${generation})`
  yield* audit(record, { tip: 1, generation: 7 })
  const dated = yield* sql`SELECT generation FROM signed ORDER BY number`
  assert.deepStrictEqual(dated.map(({ generation }) => generation), [null, 7, 1, null])
})

test(
  "an audit looks at the certificates after this key's highest signature, and adds those that the record lacks",
  function*(record, others) {
    for (const number of [1, 3]) yield* record.note(at(number), 0, 0)
    yield* others.note(at(5), 0, 0)
    yield* audit(record, { tip: 6, certified: [2] })
    assert.isTrue(record.isComplete)
    yield* audit(record, { tip: 6, certified: [2, 5] })
    assert.isFalse(record.isComplete)
    assert.isFalse(yield* signs(record, rival(5), 0, 0))
  }
)

test(
  "an empty record is suspect if the view lacks the history, whatever other keys have in the file",
  function*(record, others) {
    yield* audit(others, {})
    yield* others.note(at(1), 0, 0)
    yield* audit(record, { snapshotAt: 1 })
    assert.isFalse(record.isComplete)
  }
)

test(
  "an empty record that has seen the whole history once stays trusted, also after a restart",
  function*(record, _, sql) {
    yield* audit(record, {})
    const restarted = yield* open(sql)
    yield* audit(restarted, { snapshotAt: 1 })
    assert.isTrue(restarted.isComplete)
  }
)

test(
  "a record must have as many of this key's signatures as the store of batches has counted",
  function*(record, others, sql) {
    for (const number of [1, 2, 3]) yield* others.note(at(number), 0, 0)
    for (const number of [1, 2]) yield* record.note(at(number), 0, 0)
    assert.deepStrictEqual([record.kept.trace, others.kept.trace], [{ signatures: 2 }, { signatures: 3 }])
    assert.isTrue((yield* open(sql, own, { trace: { signatures: 2 }, last: 2 })).isComplete)
    assert.isFalse((yield* open(sql, own, { trace: { signatures: 3 } })).isComplete)
  }
)

test(
  "a gap is this key's alone, outlasts the store of batches, and ends only with its code",
  function*(_, others, sql) {
    yield* others.note(at(2), 0, 0)
    const { gap } = (yield* open(sql, own, { last: 2 })).kept.trace
    assert.isTrue((yield* open(sql, other)).isComplete)
    assert.isFalse((yield* open(sql, own, { confirmation: "another" })).isComplete)
    assert.isTrue((yield* open(sql, own, { confirmation: gap.code })).isComplete)
  }
)
