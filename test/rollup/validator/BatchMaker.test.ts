/** A validator's real parts in virtual time, between models of its node and of L1. */
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Logger, Option, Stream } from "effect"
import { HttpClient, HttpClientResponse } from "effect/http"
import { TestClock } from "effect/testing"
import { QuorumCertificate } from "../../../src/domain/Checkpoint.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { validatorKeyPairFrom } from "../../../src/domain/QuorumCertificate.ts"
import { Batch } from "../../../src/domain/source/Batch.ts"
import { encoderOf } from "../../../src/platform/net/JsonAnswers.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { batchLedger } from "../../../src/rollup/validator/BatchLedger.ts"
import { BatchMaker } from "../../../src/rollup/validator/BatchMaker.ts"
import { BatchStore } from "../../../src/rollup/validator/BatchStore.ts"
import { copyFromPeers } from "../../../src/rollup/validator/PeerCopy.ts"
import { Signer } from "../../../src/rollup/validator/Signer.ts"
import { openSigningRecord } from "../../../src/rollup/validator/SigningRecord.ts"
import { batchesUpTo, checkpointOf, genesis, root, rules, sourceOf } from "./model.ts"

const key = validatorKeyPairFrom("only for tests")
const right = batchesUpTo(30)
const certificate = new QuorumCertificate({ signature: "0x", signers: 1n })

const validator = Effect.gen(function*() {
  const node = { final: 0 }
  const [source, store, alarms] = [sourceOf(node), yield* BatchStore.open(genesis, {}), yield* Alarms]
  const registered = new Set()
  let rollup = { behind: root, beyond: [], reverts: [], generation: 0, validators: [{ epoch: 0n, publicKeys: [key.publicKey] }] }
  const recordsAt = (_, ids) => Effect.succeed(ids.map((id) => ({ registeredAt: registered.has(id) ? 1n : 0n })))
  const l1 = { chainId: 1n, registry: zeroAddress, recordsAt }
  const signer = new Signer({ key, pace: rules, store, record: yield* openSigningRecord(":memory:"), l1, present: Effect.sync(() => rollup) })
  const signal = { multiplier: () => Effect.succeed(1_000_000n), forget: () => {} }
  const maker = new BatchMaker({ rules, source, store, signal, highestSigned: signer.highestSigned(), copyFromPeers: Effect.void })
  yield* Effect.forkScoped(maker.run())
  return {
    signer,
    source,
    store,
    ledger: batchLedger({ genesis: genesis.header, kind: "command", store, folder: undefined }),
    /** Changes the node, lets time pass, and returns the alarms. */
    after: Effect.fnUntraced(function*(seconds, changes) {
      Object.assign(node, changes)
      for (let i = 0; i < 30; i++) yield* TestClock.adjust(1_000 * seconds / 30)
      return Option.getOrThrow(yield* Stream.runHead(alarms.changes)).map(({ cause }) => cause._tag)
    }),
    register: (number) => {
      const checkpoint = checkpointOf(rollup.beyond.at(-1)?.checkpoint ?? root, right[number])
      registered.add(checkpoint.id)
      rollup = { ...rollup, beyond: [...rollup.beyond, { checkpoint, certificate }] }
      return Effect.as(store.followHead(checkpoint, rollup.beyond), checkpoint)
    },
    revert: (tip) => {
      rollup = { ...rollup, beyond: [], generation: rollup.generation + 1, reverts: [{ event: { head: root.id, tip } }] }
      return store.followHead(root, [])
    },
    hasRightBatches: (last) => store.standing.newest.header.hash === right[last].header.hash,
    offered: Effect.map(signer.offer(), ({ checkpoints }) => checkpoints.map(({ number }) => number))
  }
})

const test = (name, body) =>
  it.effect(name, () => {
    return Effect.flatMap(validator, Effect.fnUntraced(body)).pipe(Effect.provide(Layer.mergeAll(layerSqlite(":memory:"), Alarms.layer, Logger.layer([]))))
  })

const refusal = (effect) => Effect.map(Effect.flip(effect), ({ message }) => message)

for (
  const [code, fault, seconds] of [
    ["SourceDown", { isDown: true }, 30],
    ["SourceBehind", { final: 2 }, 30],
    ["SourcePruned", { final: 8, oldest: 7 }, 30],
    ["SourceForked", { final: 8, fork: 3 }, 30],
    ["SourceIdle", {}, 930]
  ]
) {
  test(`raises ${code}, keeps its batches, and goes on when the node works again`, function*({ after, hasRightBatches }) {
    assert.isEmpty(yield* after(5, { final: 4 }))
    assert.deepStrictEqual(yield* after(seconds, fault), [code])
    assert.isTrue(hasRightBatches(4))
    assert.isEmpty(yield* after(10, { isDown: false, oldest: 0, fork: undefined, final: 9 }))
    assert.isTrue(hasRightBatches(9))
  })
}

test("is behind while L1 has later batches, although its node moves", function*({ after, register }) {
  yield* register(20)
  for (const final of [1, 2, 3]) yield* after(5, { final })
  assert.deepStrictEqual(yield* after(5, { final: 4 }), ["SourceBehind"])
})

test("leaves a signed fork only for L1, and never signs that number again", function*({ after, hasRightBatches, ledger, offered, register, signer }) {
  yield* after(5, { final: 4, fork: 1 })
  yield* signer.sign(root.id, 4)
  assert.deepStrictEqual(yield* after(400, { final: 6, fork: undefined }), ["SourceForked"])
  yield* after(5, { fork: 1 })

  const head = yield* register(2)
  assert.deepStrictEqual([yield* after(10), yield* offered], [["SourceForked"], []])
  assert.include(yield* refusal(Stream.runHead(ledger.blocks(1))), "L1 has a checkpoint of another batch 2")
  assert.isEmpty(yield* after(10, { fork: undefined }))
  assert.isTrue(hasRightBatches(6))
  assert.include(yield* refusal(signer.sign(head.id, 4)), "has signed another block 4")
  assert.strictEqual((yield* signer.sign(head.id, 6)).checkpoint.blockHash, right[6].header.hash)
})

test("corrects an unsigned wrong state by itself while L1 has no quorum", function*({ after, hasRightBatches }) {
  yield* after(5, { final: 6, wrongState: 1 })
  assert.isFalse(hasRightBatches(6))
  assert.isEmpty(yield* after(660, { wrongState: undefined }))
  assert.isTrue(hasRightBatches(6))
})

test("signs no checkpoint that is out of reach, between intervals, or of another parent", function*({ after, signer }) {
  yield* after(5, { final: 12 })
  for (const [parent, number] of [[root.id, 8], [root.id, 3], [root.id, 0], [root.blockHash, 2], [checkpointOf(root, right[2]).id, 4]]) {
    assert.include(yield* refusal(signer.sign(parent, number)), "only the checkpoints of GET /offer")
  }
  assert.strictEqual(yield* signer.highestSigned(), 0)
})

test(
  "CP-4: finds a new checkpoint after each revert, and keeps the certified batches",
  function*({ after, hasRightBatches, ledger, offered, register, revert }) {
    yield* after(5, { final: 12 })
    yield* register(4)
    for (const first of [3, 5, 6, 7, 8, 9]) {
      yield* revert(2)
      assert.strictEqual((yield* offered)[0], first)
      yield* register(first)
      assert.strictEqual(Option.getOrThrow(yield* Stream.runHead(ledger.checkpoints(0))).checkpoint.number, first)
    }
    yield* revert(2)
    assert.deepStrictEqual(yield* after(400, { final: 13, fork: 5 }), ["SourceForked"])
    assert.isTrue(hasRightBatches(12))
  }
)

test("copies no batches that L1's checkpoint or its own node contradicts", function*({ after, hasRightBatches, ledger, register, source, store }) {
  yield* after(10, { final: 25, oldest: 21 })
  const rollup = { behind: yield* register(20), beyond: [] }
  const peers = {
    fork: batchesUpTo(20, 9),
    middle: right.with(9, batchesUpTo(9, 9)[9]),
    totals: right.with(9, { ...right[9], totals: right[8].totals }),
    height: right.with(20, { ...right[20], height: 22 }),
    newcomer: right.slice(15)
  }
  const client = HttpClient.make((request, { host, searchParams }) => {
    const page = peers[host].filter(({ header }) => header.number >= Number(searchParams.get("from"))).slice(0, 7)
    return Effect.succeed(HttpClientResponse.fromWeb(request, Response.json(page.map(encoderOf(Batch)))))
  })
  for (const name of Object.keys(peers)) {
    assert.isTrue(hasRightBatches(0), name)
    yield* Effect.provideService(copyFromPeers({ peers: [`http://${name}`], source, store }, rollup), HttpClient.HttpClient, client)
  }
  assert.isEmpty(yield* after(10))
  assert.isTrue(hasRightBatches(25))
  assert.include(yield* refusal(Stream.runHead(ledger.blocks(1))), "begins at batch 15")
})
