import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Fiber, Layer, Logger, Option, References } from "effect"
import { TestClock } from "effect/testing"
import { toHex } from "viem/utils"
import { BlockNumber } from "../../../../src/domain/Amount.ts"
import { Leaf, Proof, Statement } from "../../../../src/domain/Proof.ts"
import { describeFile, filesInMemory, ProofFiles } from "../../../../src/proofs/ProofFiles.ts"
import { ProofInvalid, ProofSystem } from "../../../../src/proofs/ProofSystem.ts"
import { makeProofJudge } from "../../../../src/prover/roles/exchange/ProofJudge.ts"
import { BlocksUnknown, ProofNotStored, TreePlanner } from "../../../../src/prover/roles/planner/TreePlanner.ts"
import { range, ref } from "../../../domain/builders.ts"

const invalid = Effect.fail(new ProofInvalid({ reason: "the pairing fails" }))
const withBytes = (proof, n) => new Proof({ ...proof, bytes: toHex(n, { size: 4 }) })

/** Makes a judge. The planner is a stand-in that answers with `node.answer`, and each offer counts as a verification. */
const open = Effect.fnUntraced(function*(system = {}) {
  const node = { answer: Effect.succeed(true), wants: true, offers: 0, misses: 0, log: [], files: filesInMemory() }
  const planner = {
    offer: () => Effect.suspend(() => (node.offers++, node.answer)),
    wants: ({ statement }) => Effect.sync(() => statement.leaves.length > 0 && node.wants)
  }
  const judge = yield* makeProofJudge(Effect.sync(() => void node.misses++)).pipe(
    Effect.provideService(TreePlanner, planner),
    Effect.provideService(ProofSystem, { id: "groth16", maxLeaves: 4, mergeWork: true, ...system }),
    Effect.provideService(ProofFiles, node.files)
  )
  const logging = Layer.merge(
    Logger.layer([Logger.make(({ logLevel, message }) => node.log.push(`${logLevel}: ${message}`))]),
    Layer.succeed(References.MinimumLogLevel, "Debug")
  )
  const context = yield* Layer.build(logging)
  const hear = (proof, { asked = false, fetch = Effect.succeedNone, from = "ann" } = {}) =>
    Effect.provideContext(judge.judge(proof, from, asked, fetch), context)
  return { ...judge, hear, node }
})

const test = (name, body, system?) => it.effect(name, () => Effect.flatMap(open(system), Effect.fnUntraced(body)))

describe("OC-1: a peer's proof", () => {
  test("is accepted only if the planner keeps it, and is offered again otherwise", function*({ hear, node }) {
    node.answer = Effect.succeed(false)
    assert.strictEqual(yield* hear(range(0, 1)), "ignore")
    node.answer = Effect.succeed(true)
    assert.deepStrictEqual([yield* hear(range(0, 1)), node.offers], ["accept", 2])
  })

  test("of another system costs no verification, and no blame", function*({ hear, node }) {
    assert.deepStrictEqual([yield* hear(new Proof({ ...range(0, 1), system: "other" })), node.offers], ["ignore", 0])
  })

  for (const [mergeWork, most] of [[true, 4], [false, 1]]) {
    test(`of over ${most} leaves is useless, unless this node has asked for it`, function*({ hear, node }) {
      const large = range(0, most + 1)
      assert.deepStrictEqual([yield* hear(large), yield* hear(large, { asked: true })], ["useless", "ignore"])
      assert.deepStrictEqual([yield* hear(range(0, most)), node.offers], ["accept", 1])
    }, { mergeWork })
  }

  test(
    "with known content is never verified, and only a peer's second version is useless",
    function*({ hear, know, node }) {
      const proof = range(0, 2)
      know(proof)
      const verdicts = [
        yield* hear(withBytes(proof, 1), { asked: true }),
        yield* hear(withBytes(proof, 2)),
        yield* hear(withBytes(proof, 3), { from: "bob" }),
        yield* hear(withBytes(proof, 4), { asked: true })
      ]
      assert.deepStrictEqual(verdicts, ["ignore", "ignore", "ignore", "ignore"])
      know(proof)
      assert.deepStrictEqual([yield* hear(withBytes(proof, 5)), node.offers], ["useless", 0])
    }
  )

  test("is new if its prover, one of its blocks or the block before it differs", function*({ hear }) {
    const proof = range(0, 1)
    const { leaves: [leaf] } = proof.statement
    const changed = (fields) => new Proof({ ...proof, statement: new Statement({ ...proof.statement, ...fields }) })
    const fork = new Leaf({ ...leaf, blockHash: ref(1, 1).hash })
    for (const each of [proof, range(0, 1, 1), changed({ leaves: [fork] }), changed({ from: ref(0, 1) })]) {
      assert.deepStrictEqual([yield* hear(each), yield* hear(each)], ["accept", "ignore"])
    }
  })

  test("has at most 256 remembered senders", function*({ hear, know }) {
    const proof = range(0, 1)
    know(proof)
    for (let peer = 1; peer <= 257; peer++) yield* hear(proof, { from: `${peer}` })
    const again = [yield* hear(proof, { from: "256" }), yield* hear(proof, { from: "257" })]
    assert.deepStrictEqual(again, ["useless", "ignore"])
  })

  test(
    "that gives a known block another number is rejected unverified, until that block is forgotten",
    function*({ forget, hear, know, node }) {
      know(range(4, 7))
      const { statement } = range(6, 8, 1)
      const shifted = new Proof({ ...range(6, 8, 1), statement: new Statement({ ...statement, from: ref(9) }) })
      forget(BlockNumber.make(6))
      assert.deepStrictEqual([yield* hear(shifted), node.offers], ["reject", 0])
      assert.strictEqual(yield* hear(range(5, 7, 1)), "accept")
      forget(BlockNumber.make(7))
      assert.strictEqual(yield* hear(shifted), "accept")
    }
  )

  test("is verified again once its last block is forgotten", function*({ forget, hear }) {
    yield* hear(range(0, 2))
    forget(BlockNumber.make(1))
    assert.strictEqual(yield* hear(range(0, 2)), "ignore")
    forget(BlockNumber.make(2))
    assert.strictEqual(yield* hear(range(0, 2)), "accept")
  })

  test(
    "that is invalid is verified once, and does not block a valid one of the same content",
    function*({ forget, hear, node }) {
      const forged = withBytes(range(2, 3), 1)
      node.answer = invalid
      assert.deepStrictEqual([yield* hear(forged), yield* hear(forged), node.offers], ["reject", "reject", 1])
      assert.match(node.log.join(), /^Debug: ann sent a proof of block 3: .*the pairing fails$/)
      forget(BlockNumber.make(0))
      assert.deepStrictEqual([yield* hear(forged), node.offers], ["reject", 2])
      node.answer = Effect.succeed(true)
      assert.strictEqual(yield* hear(range(2, 3)), "accept")
    }
  )

  test("is forgotten as invalid after 4,096 later refusals", function*({ hear, node }) {
    const { statement } = range(0, 1)
    // Stand-ins with ready ids, because hashing thousands of proofs is slow.
    const forged = (id) => ({ statement, system: "groth16", id })
    node.answer = invalid
    for (let id = 0; id <= 4_096; id++) yield* hear(forged(id))
    yield* hear(forged(1))
    assert.strictEqual(node.offers, 4_097)
    yield* hear(forged(0))
    assert.strictEqual(node.offers, 4_098)
  })

  test("that this node cannot store is not its sender's fault", function*({ hear, node }) {
    node.answer = Effect.fail(new ProofNotStored({ reason: "the disk is full" }))
    assert.strictEqual(yield* hear(range(0, 1)), "ignore")
    assert.match(node.log.join(), /^Warn: .*the disk is full$/)
    node.answer = Effect.succeed(true)
    assert.strictEqual(yield* hear(range(0, 1)), "accept")
  })

  test("of unknown blocks is ignored, and is asked for later only if it is ahead", function*({ hear, node }) {
    for (const [head, misses] of [[3, 0], [2, 0], [1, 1]]) {
      node.answer = Effect.fail(new BlocksUnknown({ from: 1, to: 2, head }))
      assert.deepStrictEqual([yield* hear(range(1, 2)), node.misses], ["ignore", misses])
    }
  })
})

describe("OC-1: the file of a large proof", () => {
  const file = Uint8Array.of(1, 2, 3)
  const large = new Proof({ ...range(0, 1), files: [describeFile(file)] })
  const arrives = { fetch: Effect.succeedSome(file) }
  const mustNotFetch = { fetch: Effect.die("the file was fetched") }
  const fits = { maxProofBytes: file.length }

  test("stays in the store only if the proof is valid", function*({ forget, hear, node }) {
    node.answer = invalid
    assert.deepStrictEqual([yield* hear(large, arrives), yield* node.files.get(large.id)], ["reject", Option.none()])
    forget(BlockNumber.make(0))
    node.answer = Effect.succeed(true)
    assert.deepStrictEqual(
      [yield* hear(large, arrives), yield* node.files.get(large.id)],
      ["accept", Option.some(file)]
    )
  }, fits)

  test("is not fetched if the planner does not want the proof", function*({ hear, node }) {
    node.wants = false
    assert.deepStrictEqual([yield* hear(large, mustNotFetch), node.misses], ["ignore", 0])
  }, fits)

  test("is asked for later if it does not arrive", function*({ hear, node }) {
    assert.deepStrictEqual([yield* hear(large), node.misses, node.offers], ["ignore", 1, 0])
  }, fits)

  test("is fetched from one peer at a time", function*({ hear }) {
    const download = yield* Deferred.make()
    const first = yield* Effect.forkChild(hear(large, { fetch: Deferred.await(download) }), { startImmediately: true })
    assert.strictEqual(yield* hear(large, { ...mustNotFetch, from: "bob" }), "ignore")
    yield* Deferred.succeed(download, Option.some(file))
    assert.strictEqual(yield* Fiber.join(first), "accept")
  }, fits)

  for (const maxProofBytes of [undefined, 2]) {
    test(
      `is not fetched above a limit of ${maxProofBytes ?? 0} bytes, with a warning every 10 minutes`,
      function*({ hear, node }) {
        for (const wait of ["9 minutes", "1 minute", "1 minute"]) {
          assert.strictEqual(yield* hear(large, mustNotFetch), "ignore")
          yield* TestClock.adjust(wait)
        }
        assert.lengthOf(node.log, 2)
        assert.match(node.log[0], new RegExp(`^Warn: .*more than ${maxProofBytes ?? 0} bytes.*\`maxProofBytes\``))
      },
      { maxProofBytes }
    )
  }
})
