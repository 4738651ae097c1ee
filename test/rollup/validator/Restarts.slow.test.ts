/** "Restart the ledger" of docs/rollup/recovery.md, when no validator has the headers that L1 has settled. */
import { assert } from "@effect/vitest"
import { Duration, Effect, Stream } from "effect"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { refusal, test, wait } from "./committee.ts"
import { batchesUpTo, blockAt } from "./model.ts"

const right = batchesUpTo(12)
const fork = batchesUpTo(12, 3)
const ether = 10n ** 18n

function* settleFork(world, changes) {
  yield* world.after(5, { final: 8 })
  const checkpoint = yield* world.steal(fork[4], changes)
  yield* world.settle(fork, 4)
  return checkpoint
}

/** The flag as the alarm prints it. */
function* flagOf(member, height) {
  const [{ cure }] = yield* member.alarms()
  assert.include(cure, `"Restart the ledger" in docs/rollup/recovery.md`)
  const [, batch, named] = cure.match(/--restart-at (\d+):(\w+)/)
  return { restartAt: { batch: Number(batch), height: named === "HEIGHT" ? height : Number(named) } }
}

const loseBatches = (...members) => members.forEach((member) => member.batches = undefined)

/** The last steps of the procedure: a checkpoint, the upgrade, and an update of the chain's own blocks. */
function* finish(world, signers) {
  const [first] = signers
  yield* world.after(5, { final: world.chain.final + 6 })
  const resumeAt = yield* world.post((yield* first.offered())[0], signers)
  yield* world.resume()
  const { number, stateRoot } = yield* world.settleNext(signers)
  assert.strictEqual(stateRoot, blockAt((yield* first.stored())[number].height, world.chain.fork).stateRoot)
  for (const member of signers) {
    assert.isEmpty(yield* member.codes())
    assert.strictEqual((yield* member.ledger.witness(resumeAt.number + 1)).parent.hash, resumeAt.blockHash)
  }
}

test(
  "a thief has settled a fork: old and empty folders give the same batches, from L1's totals on",
  function*(world, ...all) {
    const stolen = yield* settleFork(world)
    assert.include((yield* all[0].offer).trouble, "batch 4, which L1 has settled with another blockHash, stateRoot")
    const flag = yield* flagOf(all[0], 7)
    loseBatches(all[1])
    all[2].node.oldest = 7
    yield* all[3].stop()
    for (const member of all.slice(0, 3)) yield* member.start(flag)
    const { header, totals } = (yield* all[1].stored())[5]
    assert.deepStrictEqual(
      [header.parentHash, totals.fees],
      [stolen.blockHash, stolen.totalProverFees + header.proverFees]
    )
    assert.include(yield* refusal(Stream.runHead(all[0].ledger.blocks(3))), "begins at batch 5")
    yield* all[0].start(flag)
    yield* finish(world, all.slice(0, 3))

    // The flag can go, and the others need none.
    yield* all[0].start()
    const mirror = world.mirror()
    for (const late of [all[3], mirror]) yield* late.start()
    yield* wait(30)
    const { blockHash, number } = yield* world.settleNext([all[0], all[1], all[3]])
    assert.deepStrictEqual([(yield* mirror.header(number)).hash, yield* mirror.codes()], [blockHash, []])
  },
  { size: 4 }
)

test(
  "after the restart, a validator that has lost its batches needs only the flag and L1",
  function*(world, validator) {
    yield* settleFork(world)
    const flag = yield* flagOf(validator, 7)
    yield* validator.start(flag)
    yield* finish(world, [validator])
    loseBatches(validator)
    yield* validator.start(flag)
    yield* world.settleNext()
    assert.isEmpty(yield* validator.codes())
  }
)

test(
  "an old rollup restarts although no validator answers, and recent logs have no checkpoint",
  function*(world, validator, gone) {
    yield* gone.stop()
    yield* settleFork(world)
    yield* validator.stop()
    for (let i = 0; i < 400; i++) yield* world.l1.mine
    loseBatches(validator)
    // A provider with narrow ranges makes a first reading of all events too long.
    yield* validator.start({ restartAt: { batch: 5, height: 7 }, widestRange: 10 })
    yield* wait(300)
    assert.deepStrictEqual(yield* validator.offered(), [6])
  },
  { size: 2 }
)

test("terms that L1 has overtaken: a validator that has lost its batches restarts", function*(world, validator) {
  yield* world.after(5, { final: 4 })
  yield* world.post(4)
  yield* world.settle(right, 4)
  validator.termsFile = [{ fromBatch: 3, floor: 9_000n, blockGas: 100, blockTime: Duration.seconds(10) }]
  loseBatches(validator)
  yield* validator.start()
  assert.include((yield* validator.offer).trouble, "has settled with another blockHash, totalProverFees")
  yield* world.after(5, { final: 5 })
  yield* validator.start(yield* flagOf(validator, 5))
  assert.strictEqual((yield* validator.header(5)).proverPrice, 9_000n)
  yield* finish(world, [validator])
})

function* settleWithWrongFile(world, ...all) {
  const { rollup } = world.join
  world.join.rollup = { ...rollup, blockTime: Duration.seconds(20) }
  loseBatches(...all)
  for (const member of all) yield* member.start()
  yield* world.after(5, { final: 8 })
  yield* world.settleNext()
  world.join.rollup = rollup
  assert.include(yield* refusal(Effect.gen(() => all[0].start())), "`blockTime` was 20 seconds")
}

test(
  "a quorum has settled with a wrong join.json: one after the other takes the right one, without a restart",
  function*(world, ...all) {
    yield* settleWithWrongFile(world, ...all)
    for (const member of all) {
      loseBatches(member)
      yield* member.start()
      yield* wait(30)
      assert.isEmpty(yield* member.codes())
    }
    const { number } = yield* world.settleNext()
    assert.deepStrictEqual([number, (yield* all[0].stored())[4].height], [4, 6])
  },
  { size: 2 }
)

test("a wrong join.json, and all have deleted their batches: they restart", function*(world, validator) {
  yield* settleWithWrongFile(world, validator)
  loseBatches(validator)
  yield* validator.start()
  yield* validator.start(yield* flagOf(validator, 5))
  yield* finish(world, [validator])
})

test("dropped batches have a checkpoint: a restart at once keeps them from settling", function*(world, validator) {
  yield* world.after(5, { final: 4 })
  yield* world.post(4)
  yield* world.after(5, { final: 6, fork: 3 })
  yield* validator.start({ restartAt: { batch: 5, height: 3 } })
  yield* finish(world, [validator])
})

test(
  "the fork has settled between two checkpoints, and the later one was reverted",
  function*(world, validator, ...others) {
    yield* world.after(5, { final: 8 })
    yield* world.steal(fork[2])
    yield* world.steal(fork[6])
    yield* world.settle(fork, 5)
    yield* world.revert()
    const flag = yield* flagOf(validator, 8)
    loseBatches(others[0])
    for (const member of [validator, ...others]) yield* member.start(flag)
    const { header, totals } = (yield* validator.stored())[6]
    assert.strictEqual(totals.fees, fork[5].totals.fees + header.proverFees)
    yield* finish(world, [validator, ...others])
  },
  { size: 2 }
)

for (const [name, totalProverFees, totalProverGas] of [
  ["lower than the settled ones", 0n, 0n],
  ["too high for the contracts", 2n ** 128n - 1n, 2n ** 127n]
]) {
  test(`the thief's last checkpoint has totals that are ${name}`, function*(world, validator) {
    yield* settleFork(world)
    yield* world.steal(fork[6], { totalProverFees, totalProverGas })
    yield* validator.start(yield* flagOf(validator, 8))
    const { header, totals } = (yield* validator.stored())[7]
    assert.deepStrictEqual(totals, { fees: fork[4].totals.fees + header.proverFees, gas: fork[4].totals.gas + 7n })
    yield* finish(world, [validator])
  })
}

test("a new genesis: the alarm has the whole flag", function*(world, validator) {
  yield* world.after(5, { final: 4 })
  yield* world.settleNext()
  yield* world.post(4)
  yield* world.after(10, { final: 6, blocks: { 5: { parentHash: toHex32(0n) } } })
  const flag = yield* flagOf(validator)
  assert.deepStrictEqual(flag.restartAt, { batch: 5, height: 5 })
  yield* validator.start(flag)
  yield* finish(world, [validator])
})

for (
  const [name, block] of [["that no node has", null], ["whose time is far in the future", { timestamp: 10n ** 9n }]]
) {
  test(`a block ${name} is left out by a restart`, function*(world, validator) {
    yield* world.after(5, { final: 4 })
    yield* world.post(4)
    yield* world.after(70, { final: 6, blocks: { 5: block } })
    assert.isDefined((yield* validator.offer).trouble)
    yield* validator.start({ restartAt: { batch: 5, height: 6 } })
    yield* finish(world, [validator])
  })
}

test("a flag without an effect is reported with the right batch, and does no harm", function*(world, validator) {
  yield* settleFork(world)
  for (const [batch, reason] of [
    [3, "L1 has gone on with another batch 3|gives another batch 4"],
    [4, "another batch 4"],
    [6, "in between"]
  ]) {
    yield* validator.start({ restartAt: { batch, height: 7 } })
    const { cure, message } = (yield* validator.alarms()).find(({ cause }) => cause._tag === "RestartIgnored")
    assert.match(message, new RegExp(`names batch ${batch}, but the first batch that L1 lacks is 5.*(${reason})`))
    assert.include(cure, "--restart-at 5:HEIGHT")
    assert.isEmpty(yield* validator.offered())
  }
  yield* validator.start({ restartAt: { batch: 5, height: 7 } })
  yield* finish(world, [validator])

  yield* validator.start({ restartAt: { batch: 6, height: 1 } })
  assert.deepStrictEqual(yield* validator.codes(), ["RestartIgnored"])
  yield* world.settleNext()
})

test(
  "a wrong height is corrected, and a restart whose parent L1 reverts gives way to the old batches",
  function*(world, validator) {
    yield* world.after(5, { final: 8 })
    yield* world.settleNext()
    yield* world.steal(fork[4])
    for (const height of [6, 7]) {
      yield* validator.start({ restartAt: { batch: 5, height } })
      assert.strictEqual((yield* validator.header(5)).stateRoot, blockAt(height).stateRoot)
    }
    yield* world.revert()
    assert.deepStrictEqual(yield* validator.codes(), ["RestartIgnored"])
    yield* validator.start()
    yield* wait(40)
    const { blockHash, number } = yield* world.settleNext()
    assert.deepStrictEqual([blockHash, yield* validator.codes()], [right[number].header.hash, []])
  }
)

for (const [field, value] of [["stateRoot", toHex32(666n)], ["totalProverFees", ether], ["totalProverGas", 99n]]) {
  test(`a checkpoint with a false ${field} is named, and true ones follow it`, function*(world, validator) {
    yield* world.after(5, { final: 8 })
    yield* world.steal(right[4], { [field]: value })
    for (const isSettled of [false, true]) {
      if (isSettled) yield* world.settle(right, 4)
      const [{ cause, message }] = yield* validator.alarms()
      assert.deepInclude(cause, { _tag: "CheckpointDiffers", batch: 4 })
      assert.match(message, new RegExp(`: ${field} is ${value} on L1 and \\w+ here$`))
    }
    assert.isUndefined((yield* validator.offer).trouble)
    yield* world.settleNext()
    assert.isEmpty(yield* validator.codes())
  })
}

test(
  "a false batch has settled below a true checkpoint: it is named, and the ledger resumes without a restart",
  function*(world, validator) {
    yield* world.after(5, { final: 8 })
    yield* world.steal(fork[4])
    yield* world.steal(right[6])
    yield* world.settle(fork, 4)
    const [{ cure, message }] = yield* validator.alarms()
    assert.match(message, /batch 4 differs.*blockHash is .*has settled/)
    assert.include(cure, "Recover from a false block")
    yield* finish(world, [validator])
  }
)

test(
  "a successor has resumed at false fees: the validator stops, and a restart goes on from L1's claims",
  function*(world, validator) {
    yield* world.after(5, { final: 8 })
    const stolen = yield* world.steal(right[4], { totalProverFees: ether })
    yield* world.post(6)
    yield* world.resume(stolen)
    const { checkpoints, trouble } = yield* validator.offer
    assert.isEmpty(checkpoints)
    assert.include(trouble, `totalProverFees is ${ether} on L1 and ${right[4].totals.fees} here`)
    const { cure } = (yield* validator.alarms()).find(({ cause }) => cause._tag === "TotalsTooLow")
    assert.include(cure, "--restart-at 7:HEIGHT")
    yield* validator.start({ restartAt: { batch: 7, height: 7 } })
    yield* finish(world, [validator])

    const mirror = world.mirror()
    yield* mirror.start({ restartAt: { batch: 7, height: 7 } })
    assert.deepStrictEqual([(yield* mirror.stored())[10], yield* mirror.codes()], [(yield* validator.stored())[10], []])
  }
)

test("the restart's batch has L1's multiplier, whatever its parent had", function*(world, validator) {
  const epoch = 3n
  world.signal.raises = () => Effect.succeed([{ epoch: epoch - 2n, multiplier: 2_000_000n }])
  world.signal.block = (at) => Effect.succeed({ number: 1, timestamp: at === "finalized" ? 3_600n * epoch : 0n })
  yield* settleFork(world)
  world.chain.blocks = { 7: { timestamp: 3_600n * epoch } }
  yield* validator.start({ restartAt: { batch: 5, height: 7 } })
  assert.include(yield* validator.header(5), { signalMultiplier: 1_800_000n, proverPrice: 1_800n })
})
