/** Announced proofs and their files, over a network in memory. */
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Option, Result } from "effect"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { Proof } from "../../../src/domain/Proof.ts"
import { layerNetwork, MemoryNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { describeFile } from "../../../src/proofs/ProofFiles.ts"
import { answers, fetchBeyond, messageCodec, proofMessage } from "../../../src/prover/gossip/Messages.ts"
import { range } from "../../domain/builders.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { statusOf } from "./conformance.ts"

const file = Buffer.alloc(1_272_621, "stand-in")
const announced = (block: number) => new Proof({ ...range(block - 1, block), files: [describeFile(file)] })

/** A node that keeps what it can fetch, and when. */
const join = Effect.fnUntraced(function*(name: string, serve?) {
  const gossip = yield* (yield* MemoryNetwork).join(name)
  const kept = new Map()
  const judge = Effect.fnUntraced(function*({ proof }, _from, fetchFile) {
    if (serve !== undefined || kept.has(proof.id)) return "ignore"
    if (proof.files !== undefined && Option.isNone(yield* fetchFile)) return "ignore"
    kept.set(proof.id, yield* Clock.currentTimeMillis)
    return "accept"
  })
  yield* Effect.forkScoped(gossip.receive(judge))
  yield* Effect.forkScoped(
    gossip.serveFiles(serve ?? ((id) => Effect.succeed(kept.has(id) ? Option.some(file) : Option.none())))
  )
  const scoreOf = (peer: string) =>
    Effect.map(statusOf(gossip), ({ peers }) => Math.round(peers.find(({ id }) => id === peer).score))
  return { gossip, kept, judge, scoreOf }
})

const sends = () => Effect.succeedSome(file)
const inNetwork = (name: string, program) => virtual(name, () => Effect.provide(Effect.gen(program), layerNetwork()))

describe("OC-1: a large proof", () => {
  inNetwork("reaches each of ten nodes once, and costs nobody a point", function*() {
    const author = yield* join("author", sends)
    const others = yield* Effect.forEach(Array.from({ length: 9 }), (_, i) => join(`node-${i}`))
    yield* pass(1)
    for (let block = 1; block <= 8; block++) yield* author.gossip.publish(proofMessage(announced(block)))
    yield* pass(30)
    for (const { gossip, kept } of others) {
      const { counters, pointsLost } = yield* statusOf(gossip)
      assert.strictEqual(kept.size, 8)
      assert.closeTo(counters.bytesReceived / (8 * file.length), 1, 0.01)
      assert.strictEqual(pointsLost, 0)
    }
  })

  const faults = {
    "sends nothing": { serve: () => Effect.never, within: 6_000, score: -10 },
    "says that it has no such file": { serve: () => Effect.succeedNone, within: 1_000, score: -10 },
    "sends other bytes": { serve: () => Effect.succeedSome(Buffer.alloc(file.length)), within: 1_000, score: -30 }
  }
  for (const [fault, { score, serve, within }] of Object.entries(faults)) {
    inNetwork(`comes from another peer if its announcer ${fault}`, function*() {
      const liar = yield* join("liar", serve)
      const node = yield* join("node")
      yield* join("honest", sends)
      yield* pass(1)
      yield* liar.gossip.publish(proofMessage(announced(1)))
      yield* pass(7)
      assert.isAtMost(node.kept.get(announced(1).id) - 1_000, within)
      assert.deepStrictEqual([yield* node.scoreOf("liar"), yield* node.scoreOf("honest")], [score, 5])
    })
  }

  inNetwork("is not delayed by a peer that withholds many others, and that peer is cut off", function*() {
    const liar = yield* join("liar", () => Effect.never)
    const honest = yield* join("honest", sends)
    const node = yield* join("node")
    yield* pass(1)
    for (let block = 10; block < 50; block++) yield* liar.gossip.publish(proofMessage(announced(block)))
    yield* pass(1)
    for (const proof of [announced(1), range(1, 2)]) yield* honest.gossip.publish(proofMessage(proof))
    yield* pass(1)
    assert.strictEqual(node.kept.size, 2)
    yield* pass(60)
    assert.deepStrictEqual((yield* statusOf(node.gossip)).cutOff.map(({ id }) => id), ["liar"])
  })

  inNetwork("is fetched by a node that comes late", function*() {
    const proofs = Array.from({ length: 48 }, (_, i) => announced(i + 1))
    const author = yield* join("author", sends)
    yield* Effect.forkScoped(
      author.gossip.serve((request) => Effect.succeed(proofs.filter((proof) => answers(request, proof))))
    )
    const late = yield* join("late")
    assert.strictEqual(yield* late.gossip.fetch(fetchBeyond(BlockNumber.make(0)), late.judge), 48)
  })

  it("is announced in version 2, with exactly one file", () => {
    const json = JSON.parse(new TextDecoder().decode(messageCodec.encode(proofMessage(announced(1)))))
    const read = (value) =>
      Result.match(messageCodec.decode(Buffer.from(JSON.stringify(value))), {
        onSuccess: ({ proof }) => proof.id,
        onFailure: ({ _tag }) => _tag
      })
    const withFiles = (files) => ({ ...json, proof: { ...json.proof, files } })
    assert.strictEqual(json.version, 2)
    assert.strictEqual(read(json), announced(1).id)
    assert.notStrictEqual(announced(1).id, range(0, 1).id)
    const [one] = json.proof.files
    for (const wrong of [
      { ...json, version: 1 },
      withFiles(undefined),
      withFiles([one, one]),
      withFiles([{ ...one, size: 2 ** 30 }])
    ]) {
      assert.strictEqual(read(wrong), "MalformedMessage")
    }
  })
})
