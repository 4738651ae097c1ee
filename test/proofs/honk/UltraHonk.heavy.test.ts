// @module-tag realtime
/** What a merged proof binds: the node and the verifier on a real chain refuse everything else. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Context, Effect, Layer, Schema } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { defaultDevnet } from "../../../src/devnet/DevnetConfig.ts"
import { prepareUltraHonk } from "../../../src/devnet/DevnetProofs.ts"
import { Wei } from "../../../src/domain/Amount.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { Address, HexBytes } from "../../../src/domain/Hash.ts"
import { AncestryProof, Leaf, Proof, Statement } from "../../../src/domain/Proof.ts"
import * as UltraHonk from "../../../src/proofs/honk/UltraHonk.ts"
import { ProofSystem, type Submission } from "../../../src/proofs/ProofSystem.ts"
import { alice, bob, flipBit, headers, quiet, withBytes, withStatement, witnesses } from "../fixture.ts"
import { verifierOnL1 } from "../onL1.ts"

/** Making these proofs takes minutes, and `OwnRulesMerged.long.test.ts` makes one of each kind. */
const recording = new URL("recordedMerge.json", import.meta.url)

const Recording = Schema.fromJsonString(Schema.toCodecJson(Schema.Struct({
  verifyingKeys: Schema.String,
  blocks: Schema.Tuple([Proof, Proof]),
  submission: Schema.Struct({ submitter: Address, proof: Proof, ancestry: AncestryProof }),
  bytes: HexBytes
})))

const record = Effect.gen(function*() {
  const system = yield* ProofSystem
  const blocks = [
    yield* system.proveBlock(witnesses[0]!, alice, quiet),
    yield* system.proveBlock(witnesses[1]!, bob, quiet)
  ]
  const proof = yield* system.merge(...blocks, bob, quiet)
  const submission = { submitter: alice, proof, ancestry: yield* system.proveAncestry(headers.slice(2, 5), quiet) }
  const bytes = yield* system.proveForL1(submission, quiet)
  writeFileSync(
    recording,
    Schema.encodeSync(Recording)({ verifyingKeys: system.verifyingKeys, blocks, submission, bytes })
  )
})

/**
 * Blocks 1 (alice) and 2 (bob), merged by bob, with a final proof that pays alice and leads to the checkpoint of block
 * 4.
 */
class Merged extends Context.Service<Merged, {
  readonly blocks: readonly [Proof, Proof]
  readonly submission: Submission
  readonly bytes: HexBytes
  /** Whether the contract accepts the bytes. It returns false or reverts if not. */
  readonly acceptedOnL1: (submission: Submission, bytes: HexBytes) => Effect.Effect<boolean>
}>()("test/Merged") {
  static readonly layer = Layer.effect(
    Merged,
    Effect.gen(function*() {
      if (process.env.LIGNUM_TEST_RECORD !== undefined) yield* record
      const { blocks, bytes, submission, verifyingKeys } = Schema.decodeSync(Recording)(readFileSync(recording, "utf8"))
      assert.strictEqual(
        verifyingKeys,
        (yield* ProofSystem).verifyingKeys,
        "a circuit has changed: run this file with LIGNUM_TEST_RECORD=1"
      )
      const { keys } = yield* prepareUltraHonk(defaultDevnet.ledger)
      return Merged.of({
        blocks,
        submission,
        bytes,
        acceptedOnL1: yield* verifierOnL1(keys)
      })
    })
  )
}

const services = Merged.layer.pipe(
  Layer.provideMerge(
    Layer.unwrap(
      Effect.map(
        prepareUltraHonk(defaultDevnet.ledger),
        ({ keys, setup }) => UltraHonk.layer({ keys, setup, workers: 1 })
      )
    )
  ),
  Layer.provideMerge(NodeServices.layer)
)

/** The proof with another prover, or other fees, for its first block. */
const withFirstLeaf = (proof: Proof, change: Partial<Leaf>) => {
  const { from, leaves: [first, ...rest] } = proof.statement
  return withStatement(proof, new Statement({ from, leaves: [new Leaf({ ...first, ...change }), ...rest] }))
}

layer(services, { excludeTestServices: true })("a merged proof", (it) => {
  it.effect("ST-3: is accepted by the node and on L1", () =>
    Effect.gen(function*() {
      const { verify, verifyForL1 } = yield* ProofSystem
      const { acceptedOnL1, bytes, submission } = yield* Merged
      yield* verify(submission.proof)
      yield* verifyForL1(submission, bytes)
      assert.isTrue(yield* acceptedOnL1(submission, bytes))
    }))

  it.effect("RW-3: is refused if it names another prover, other fees or another merger", () =>
    Effect.gen(function*() {
      const { mergersOf, verify } = yield* ProofSystem
      const { acceptedOnL1, bytes, submission } = yield* Merged
      const { proof } = submission
      assert.deepStrictEqual(mergersOf(proof), [bob])
      const merger = proof.bytes.indexOf(bob.slice(2).toLowerCase())
      const byAlice = withBytes(
        proof,
        `${proof.bytes.slice(0, merger)}${alice.slice(2).toLowerCase()}${proof.bytes.slice(merger + 40)}`
      )
      assert.deepStrictEqual(mergersOf(byAlice), [alice])
      for (const changed of [
        withFirstLeaf(proof, { prover: bob }),
        withFirstLeaf(proof, { proverFees: Wei.make(proof.statement.leaves[0].proverFees + 1n) }),
        byAlice
      ]) {
        yield* Effect.flip(verify(changed))
        assert.isFalse(yield* acceptedOnL1({ ...submission, proof: changed }, bytes))
      }
    }))

  it.effect("ST-8: is refused if another account is to be paid", () =>
    Effect.gen(function*() {
      const { verifyForL1 } = yield* ProofSystem
      const { acceptedOnL1, bytes, submission } = yield* Merged
      const stolen = { ...submission, submitter: bob }
      yield* Effect.flip(verifyForL1(stolen, bytes))
      assert.isFalse(yield* acceptedOnL1(stolen, bytes))
    }))

  it.effect("ST-2: is refused for a checkpoint that does not continue its last block", () =>
    Effect.gen(function*() {
      const { proveAncestry, verifyForL1 } = yield* ProofSystem
      const { acceptedOnL1, bytes, submission } = yield* Merged
      const elsewhere = { ...submission, ancestry: yield* proveAncestry(headers.slice(2, 6), quiet) }
      yield* Effect.flip(verifyForL1(elsewhere, bytes))
      assert.isFalse(yield* acceptedOnL1(elsewhere, bytes))
      assert.match((yield* Effect.flip(proveAncestry([headers[2]!, headers[4]!], quiet))).reason, /does not continue/)
    }))

  it.effect("OC-1: is not made of a changed proof, or of proofs that do not meet", () =>
    Effect.gen(function*() {
      const { append, merge } = yield* ProofSystem
      const { blocks: [first, second] } = yield* Merged
      const changed = withBytes(first, flipBit(first.bytes, 5_000))
      assert.match((yield* Effect.flip(merge(changed, second, bob, quiet))).reason, /does not verify/)
      assert.match((yield* Effect.flip(merge(second, first, bob, quiet))).reason, /does not start where the first ends/)
      assert.match(
        (yield* Effect.flip(append!.prove(changed, [{ witness: witnesses[1]!, prover: bob }], bob, quiet))).reason,
        /does not verify/
      )
      assert.match(
        (yield* Effect.flip(append!.prove(first, [{ witness: witnesses[2]!, prover: bob }], bob, quiet))).reason,
        /block 3 does not continue block 1/
      )
    }))

  it.effect("OC-1: a proof passed off as another circuit's is refused", () =>
    Effect.gen(function*() {
      const { verify } = yield* ProofSystem
      const { blocks: [first], submission: { proof: merged } } = yield* Merged
      const asCircuit = (proof: Proof, circuit: number) =>
        verify(withBytes(proof, `0x0${circuit}${proof.bytes.slice(4)}`))
      yield* asCircuit(merged, 1)
      assert.match((yield* Effect.flip(asCircuit(merged, 2))).reason, /does not verify/)
      for (const [proof, circuit] of [[merged, 0], [first, 1], [first, 3]] as const) {
        assert.match(
          (yield* Effect.flip(asCircuit(proof, circuit))).reason,
          new RegExp(`circuit ${circuit} does not prove`)
        )
      }
    }))

  it.effect("ST-3: no proof is made of an appended block that breaks a rule", () =>
    Effect.gen(function*() {
      const { append } = yield* ProofSystem
      const { blocks: [first] } = yield* Merged
      const { header, parent } = witnesses[1]!
      const unpaid = new BlockWitness({ header, parent, data: witnesses[3]!.data })
      assert.match(
        (yield* Effect.flip(append!.prove(first, [{ witness: unpaid, prover: bob }], bob, quiet))).reason,
        /does not match|not in the tree/
      )
    }))
})
