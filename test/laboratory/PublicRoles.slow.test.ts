/** The public roles of a prover of `lignum/testing`. */
import { assert } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Stream } from "effect"
import { TestClock } from "effect/testing"
import { BlockWitness, Leaf, Proof, Statement } from "../../src/domain/index.ts"
import { describeFile, ProofFiles } from "../../src/proofs/ProofFiles.ts"
import * as Public from "../../src/prover/index.ts"
import { hashAndProver, systemOf, test } from "./testKit.ts"

const {
  CheckpointWatcher,
  FeeController,
  NodeLost,
  OfferFailed,
  ProofInvalid,
  ProofSystem,
  ProverPool,
  RewardAuditor,
  Settler,
  TreePlanner
} = Public

const roleOf = (prover, role) => Effect.map(Layer.build(prover.roles), Context.get(role))

test("each role tells its state and its changes, and answers a quote and a claim", function*(rollup) {
  const alice = yield* rollup.startProver("alice", { settling: { claimAtLeast: "1000 ether" } })
  const roles = [CheckpointWatcher, TreePlanner, ProverPool, FeeController, Settler, RewardAuditor]
  const [watcher, planner, pool, fees, settler, auditor] = yield* Effect.forEach(roles, (role) => roleOf(alice, role))
  const plans = yield* Effect.forkChild(
    Stream.runCollect(Stream.takeUntil(planner.changes, ({ tip }) => tip.number === 4))
  )
  yield* rollup.makeBlocks(4)
  yield* TestClock.adjust("25 seconds")
  assert.deepStrictEqual((yield* planner.state).heaviest.map(({ provers, to }) => [to, ...provers]), [
    [1, alice.account],
    [2, alice.account]
  ])
  assert.deepStrictEqual((yield* pool.state).running.map(({ block }) => block), [3])
  assert.deepStrictEqual((yield* watcher.state).checkpoints.map(({ number }) => number), [4])
  yield* TestClock.adjust("2 minutes")
  assert.deepStrictEqual(
    [...new Set((yield* Fiber.join(plans)).map(({ provenTo }) => provenTo.number))],
    [0, 1, 2, 3, 4]
  )
  assert.deepStrictEqual((yield* watcher.state).updates.map(({ submitter, to }) => [to, submitter]), [[
    4,
    alice.account
  ]])
  const { earnings, price, settling } = yield* alice.status
  assert.deepStrictEqual(yield* Effect.all([fees.state, settler.state, auditor.state]), [price, settling, {
    account: alice.account,
    ...earnings
  }])

  const { fee, maxProverFee } = yield* fees.quote({ proverGas: 1_000n, blocks: 10 })
  assert.strictEqual(fee, 1_000n * (yield* rollup.head).proverPrice)
  assert.isTrue(maxProverFee > fee)
  for (const wrong of [
    { blocks: 0 },
    { blocks: 1.5 },
    { blocks: 1_001 },
    { proverGas: -1n },
    { proverGas: 2n ** 32n },
    { proverGas: 1 }
  ]) {
    assert.instanceOf(yield* Effect.flip(fees.quote({ proverGas: 1n, blocks: 1, ...wrong })), Public.QuoteRefused)
  }
  assert.instanceOf(yield* Effect.flip(planner.offer({})), ProofInvalid)
  assert.deepStrictEqual([earnings.claimed, earnings.claimable > 0n], [0n, true])
  yield* auditor.claim
  yield* TestClock.adjust("1 minute")
  assert.isTrue((yield* auditor.state).claimed >= earnings.claimable)
})

test(
  "a role's state outlasts its crash, a stream outlasts a short stop, and a long stop loses the node",
  function*(rollup) {
    const alice = yield* rollup.startProver("alice")
    const planner = yield* roleOf(alice, TreePlanner)
    let settled = 0
    const following = yield* Effect.forkChild(
      Effect.flip(Stream.runForEach(planner.changes, ({ tip }) => Effect.sync(() => settled = tip.number)))
    )
    yield* alice.crash("tree-planner")
    assert.strictEqual((yield* planner.state).head.number, 0)
    yield* alice.stop
    yield* rollup.makeBlocks(4)
    yield* TestClock.adjust("50 seconds")
    yield* alice.start
    yield* TestClock.adjust("2 minutes")
    assert.strictEqual(settled, 4)
    yield* alice.stop
    const asking = yield* Effect.forkChild(Effect.flip(planner.state))
    yield* TestClock.adjust("62 seconds")
    for (const error of yield* Fiber.joinAll([following, asking])) assert.instanceOf(error, NodeLost)
  }
)

test("a slow reader skips to the newest state, and then learns that the node is lost", function*(rollup) {
  const alice = yield* rollup.startProver("alice")
  const heads = []
  const read = ({ head }) => Effect.andThen(Effect.sync(() => heads.push(head.number)), Effect.sleep("3 minutes"))
  const reading = yield* Effect.forkChild(
    Effect.flip(Stream.runForEach((yield* roleOf(alice, TreePlanner)).changes, read))
  )
  for (let block = 1; block <= 20; block++) yield* Effect.andThen(TestClock.adjust("2 seconds"), rollup.makeBlocks(1))
  yield* TestClock.adjust("5 seconds")
  yield* alice.stop
  yield* TestClock.adjust("7 minutes")
  assert.deepStrictEqual(heads, [0, 20])
  assert.instanceOf(yield* Fiber.join(reading), NodeLost)
})

const large = (statement) => hashAndProver(statement).padEnd(20_000, "0")

for (const [size, proofOf] of [["small", hashAndProver], ["large", large]]) {
  const proofSystem = (time) => systemOf(proofOf, { time, maxProofBytes: 20_000 })

  test(`a ${size} proof that a tool hands in is verified, settled and paid`, function*(rollup) {
    const alice = yield* rollup.startProver("alice")
    const tool = { account: `0x${"12".repeat(20)}` }
    const planner = yield* roleOf(alice, TreePlanner)
    const system = Context.get(yield* Layer.build(proofSystem(0)), ProofSystem)
    const proofs = []
    for (let block = 1; block <= 4; block++) {
      const parent = yield* rollup.head
      yield* rollup.makeBlocks(1)
      const witness = new BlockWitness({ parent, header: yield* rollup.head, data: null })
      proofs.push(yield* system.proveBlock(witness, tool.account, () => Effect.void))
    }
    assert.strictEqual(proofs[0].files !== undefined, size === "large")

    const files = yield* ProofFiles
    const refusalOf = Effect.fnUntraced(function*(changed, file) {
      const proof = new Proof({ ...proofs[0], ...changed })
      if (proof.files !== undefined)
        yield* files.put(proof, file ?? (yield* Effect.flatMap(files.get(proofs[0].id), Effect.fromOption)))
      return yield* Effect.flip(planner.offer(proof))
    })
    const { statement } = proofs[0]
    const withLeaf = (changed) => ({
      statement: new Statement({ ...statement, leaves: [new Leaf({ ...statement.leaves[0], ...changed })] })
    })
    assert.instanceOf(yield* refusalOf(withLeaf({ prover: alice.account })), ProofInvalid)
    assert.instanceOf(yield* refusalOf(withLeaf({ blockHash: statement.from.hash })), OfferFailed)
    if (size === "large") {
      assert.match(
        (yield* refusalOf({ system: "other" }, new Uint8Array(3))).message,
        /its file is not the one that it names/
      )
      assert.match((yield* refusalOf({ files: [...proofs[0].files, ...proofs[1].files] })).message, /one by one/)
      const file = new Uint8Array(20_001)
      assert.match(
        (yield* refusalOf({ files: [describeFile(file)] }, file)).message,
        /20001 bytes, and other provers accept at most 20000/
      )
    } else {
      assert.match((yield* refusalOf({ bytes: `0x${"00".repeat(70_000)}` })).message, /fits into no message/)
    }

    assert.deepStrictEqual(yield* Effect.forEach([...proofs, proofs[0]], (proof) => planner.offer(proof)), [
      true,
      true,
      true,
      true,
      false
    ])
    yield* TestClock.adjust("2 minutes")
    assert.strictEqual(yield* rollup.tip, 4)
    assert.deepStrictEqual([(yield* rollup.creditOf(tool)).leaf > 0n, (yield* rollup.creditOf(alice)).leaf], [true, 0n])
  }, { proofSystem: proofSystem("1 hour") })
}
