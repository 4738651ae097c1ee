/**
 * CP-6: real validators whose chain pauses. Updates have two batches of ten seconds, so a block is overdue after 30.
 */
import { assert } from "@effect/vitest"
import { Effect, Option } from "effect"
import { refusal, test, wait } from "./committee.ts"
import { blockAt } from "./model.ts"

/** The blocks 3 to 6 are empty, and have the time of block 2. So batch 3 stays open until block 7. */
const empty = { timestamp: 20n, gas: 0n, stateRoot: blockAt(2).stateRoot }
const blocks = { 3: empty, 4: empty, 5: empty, 6: empty }

const alone = { closeOnPause: true }
const four = { closeOnPause: true, size: 4 }

function* heights(member) {
  return (yield* member.stored()).map(({ height }) => height)
}

function* expectAll(members, read, expected) {
  for (const member of members) assert.deepStrictEqual(yield* read(member), expected)
}

const offered = (member) => member.offered()
const codes = (member) => member.codes()

/** Batch 2 has its checkpoint, and the validators propose to end batch 3 with block 4. */
function* pause(committee) {
  yield* committee.after(5, { blocks, final: 2 })
  yield* committee.post(2)
  yield* committee.after(40, { final: 4 })
}

test(
  "a deployed rollup keeps its open batch, and its closed batches still get a checkpoint",
  function*(committee, validator) {
    yield* committee.after(25, { blocks: { 4: { timestamp: 30n } }, final: 4 })
    assert.deepStrictEqual(yield* validator.offered(), [2])
    yield* wait(15)
    assert.deepStrictEqual(yield* validator.offered(), [2, 3])
    yield* committee.post(3)
    yield* wait(120)
    assert.deepStrictEqual([yield* validator.offered(), yield* heights(validator)], [[], [0, 1, 2, 3]])
  }
)

test(
  "a chain at its planned pace gets only the usual checkpoints, also while no poster runs",
  function*(committee, validator) {
    for (let final = 1; final <= 13; final++) {
      yield* committee.after(10, { final })
      assert.isEmpty((yield* validator.offered()).filter((number) => number % 2 === 1))
    }
  },
  alone
)

test("a cut is served only once L1 has its checkpoint, and a mirror finds it there", function*(committee, validator) {
  yield* pause(committee)
  assert.deepStrictEqual([yield* validator.offered(), yield* heights(validator)], [[3], [0, 1, 2]])
  yield* committee.post(3)
  yield* committee.after(5, { final: 8 })
  assert.deepStrictEqual(yield* heights(validator), [0, 1, 2, 4, 7, 8])

  yield* validator.stop()
  const mirror = committee.mirror()
  yield* mirror.start()
  assert.deepStrictEqual([yield* heights(mirror), yield* mirror.codes()], [[0, 1, 2, 4, 7, 8], []])
}, alone)

test("a validator that has lost its batches finds an old cut in L1's logs", function*(committee, validator) {
  // Its view of L1 goes on from this file, so it hears no old event.
  let view = Option.none()
  validator.memory = {
    recall: () => Effect.succeed(view),
    remember: (_, text) => Effect.sync(() => view = Option.some(text))
  }
  yield* validator.start()
  yield* pause(committee)
  yield* committee.post(3)
  yield* committee.after(5, { final: 7 })
  yield* committee.post(4)
  const batches = yield* validator.stored()
  yield* committee.settle(batches, 4)
  yield* wait(1_800)
  validator.batches = undefined
  yield* validator.start()
  yield* wait(60)
  assert.deepStrictEqual([yield* validator.stored(), yield* validator.codes()], [batches, []])
}, alone)

test("a proposal that no validator has signed ends with the next block", function*(committee, validator) {
  yield* pause(committee)
  yield* committee.after(5, { final: 5 })
  assert.isEmpty(yield* validator.offered())
  yield* wait(35)
  yield* committee.post(3)
  assert.deepStrictEqual(yield* heights(validator), [0, 1, 2, 5])
}, alone)

test(
  "two of four have signed a cut when one last, backdated block comes: all four sign it",
  function*(committee, ...all) {
    yield* pause(committee)
    yield* committee.certify(3, all.slice(0, 2))
    yield* committee.after(1, { final: 5 })
    for (const member of all) yield* member.start()
    assert.isUndefined((yield* all[0].offer).withdrawn)
    yield* wait(300)
    yield* committee.post(3, all.slice(1))
    yield* wait(35)
    yield* committee.post(4)
    yield* expectAll(all, heights, [0, 1, 2, 4, 5])
  },
  four
)

test(
  "one of four has signed a cut when the chain goes on: the others end the batch later",
  function*(committee, ...all) {
    yield* pause(committee)
    yield* committee.certify(3, all.slice(0, 1))
    yield* committee.after(40, { final: 5 })
    assert.include(yield* refusal(all[0].sign(committee.live.at(-1).id, 3)), "signed another batch 3")
    yield* committee.post(3, all.slice(1))
    yield* expectAll(all, heights, [0, 1, 2, 5])
  },
  four
)

test("a certificate of a cut arrives after the chain has closed that batch itself", function*(committee, ...all) {
  yield* pause(committee)
  const certified = yield* committee.certify(3)
  yield* committee.after(150, { final: 8 })
  assert.deepStrictEqual([(yield* all[0].offer).withdrawn, yield* heights(all[0])], [[3], [0, 1, 2, 7, 8]])
  yield* committee.register(certified)
  yield* expectAll(all, heights, [0, 1, 2, 4, 7, 8])
  yield* expectAll(all, codes, [])
}, four)

test(
  "while a signed cut stands, no later batch is closed that its checkpoint would replace",
  function*(committee, ...all) {
    yield* pause(committee)
    const certified = yield* committee.certify(3)
    yield* committee.after(100, { final: 10 })
    yield* expectAll(all, heights, [0, 1, 2, 7])
    yield* committee.register(certified)
    yield* expectAll(all, heights, [0, 1, 2, 4, 7, 8, 9, 10])
  },
  four
)

test(
  "a restart revives no cut that one validator has left behind while the others were down",
  function*(committee, ...all) {
    yield* pause(committee)
    yield* committee.certify(3, all)
    for (const member of all.slice(1)) yield* member.stop()
    yield* committee.after(150, { final: 10 })
    for (const member of all) {
      yield* member.start()
      assert.deepStrictEqual([(yield* member.offer).withdrawn, (yield* heights(member)).at(-1)], [[3], 10])
    }
  },
  four
)

test(
  "the chain drops the last block of a signed cut, and the validators withdraw it at once",
  function*(committee, ...all) {
    yield* pause(committee)
    yield* committee.certify(3, all)
    yield* committee.after(5, { fork: 4 })
    for (const member of all) assert.deepStrictEqual((yield* member.offer).withdrawn, [3])
  },
  four
)

test("the chain replaces the open batch's last block by one that closes it, and ends", function*(committee, validator) {
  yield* pause(committee)
  yield* committee.after(5, { fork: 4, blocks: { 3: empty } })
  assert.deepStrictEqual(yield* heights(validator), [0, 1, 2, 4])
}, alone)

test("two nodes lag, and their validators propose no cut of their own", function*(committee, ...all) {
  yield* committee.after(5, { blocks, final: 2 })
  yield* committee.post(2)
  for (const { node } of all.slice(0, 2)) node.final = 3
  yield* committee.after(60, { final: 5 })
  yield* expectAll(all.slice(0, 2), offered, [])
  delete all[0].node.final
  yield* wait(40)
  yield* committee.post(3, [all[0], all[2], all[3]])
  delete all[1].node.final
  yield* wait(15)
  yield* expectAll(all, heights, [0, 1, 2, 5])
}, four)

test("a revert opens the batch again", function*(committee, validator) {
  yield* pause(committee)
  yield* committee.post(3)
  yield* committee.revert()
  assert.deepStrictEqual(yield* heights(validator), [0, 1, 2])
  yield* committee.after(60, { final: 5 })
  const chain = (yield* validator.offer).checkpoints
  yield* Effect.forEach(chain, ({ number, parent }) => validator.sign(parent, number))
  assert.deepStrictEqual([chain.at(-1).number, (yield* validator.offer).signedCut], [3, { number: 3, height: 5 }])
}, alone)
