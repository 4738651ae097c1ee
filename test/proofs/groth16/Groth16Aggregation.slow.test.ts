// @module-tag realtime
/**
 * What the node sums off-chain, the verifier on a real chain takes, and nothing else (ST-3).
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { concat, createPublicClient, http, size, slice } from "viem"
import { freshWorld, mergeAll } from "../../../bench/L1World.ts"
import { type Address, type HexBytes, toAddress } from "../../../src/domain/Hash.ts"
import type { AncestryProof, Proof } from "../../../src/domain/Proof.ts"
import { groth16BatchVerifierAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { loadVerifyingKeys } from "../../../src/proofs/keys/CircuitKeys.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { verifyingKeysHash } from "../../../src/proofs/keys/VerifierKeys.ts"
import { flipBit, headers, Proved, quiet } from "../fixture.ts"
import { sharedProofs } from "../sharedProofs.ts"

const submitter = toAddress(`0x${"5b".repeat(20)}`)

interface Claim {
  readonly proof: Proof
  readonly ancestry: AncestryProof | undefined
}

/** The proof of an update by `by`. */
const forL1 = ({ ancestry, proof }: Claim, by: Address = submitter) =>
  Effect.flatMap(ProofSystem, ({ proveForL1 }) => proveForL1({ submitter: by, proof, ancestry }, quiet))

/** A verifier on L1, block 1 with two links to block 10, and blocks 1 to 3 with one. */
class Scene extends Context.Service<Scene, {
  /** Whether the verifier takes the bytes for the claim. It answers false, or by an error, where a point is none. */
  readonly verify: (claim: Claim, bytes: HexBytes, submitter?: Address) => Effect.Effect<boolean>
  readonly keysHash: Effect.Effect<string>
  readonly one: Claim & { readonly ancestry: AncestryProof }
  readonly three: Claim & { readonly ancestry: AncestryProof }
}>()("test/Scene") {
  static readonly layer = Layer.effect(
    Scene,
    Effect.gen(function*() {
      const system = yield* ProofSystem
      const { proveAncestry } = system
      const { proofs: [a, b, c] } = yield* Proved
      const [twoLinks, oneLink] = yield* Effect.all(
        [proveAncestry(headers.slice(1), quiet), proveAncestry(headers.slice(3), quiet)],
        { concurrency: "unbounded" }
      )
      assert.lengthOf(twoLinks.via, 1)
      const { deployment, url } = yield* freshWorld("aggregation", headers[0]!, 1)
      const client = createPublicClient({ transport: http(url) })
      const verifier = { address: deployment.proofSystems.groth16!.verifier, abi: groth16BatchVerifierAbi } as const
      return Scene.of({
        keysHash: Effect.promise(() => client.readContract({ ...verifier, functionName: "verifyingKeysHash" })),
        verify: ({ ancestry, proof: { statement: { from, leaves } } }, bytes, by = submitter) => {
          const path = ancestry === undefined ? [] : [...ancestry.via, ancestry.checkpointBlock]
          return Effect.promise(() =>
            client.readContract({ ...verifier, functionName: "verify", args: [by, from.hash, leaves, [], path, bytes] })
              .catch((error: unknown) => {
                if (String(error).includes("ST3_PointInvalid")) return false
                throw error
              })
          )
        },
        one: { proof: a, ancestry: twoLinks },
        three: { proof: yield* mergeAll(system, submitter, [a, b, c]), ancestry: oneLink }
      })
    })
  )
}

const services = Scene.layer.pipe(
  Layer.provideMerge(Proved.layer),
  Layer.provideMerge(sharedProofs),
  Layer.provideMerge(NodeServices.layer)
)

layer(services, { excludeTestServices: true })("proofs as L1 takes them", (it) => {
  it.effect("ST-3: 192 bytes a proof and 64 a circuit, and the verifier takes them", () =>
    Effect.gen(function*() {
      const { one, three, verify } = yield* Scene
      for (const [{ ancestry, proof }, length] of [[one, 3 * 192 + 128], [three, 4 * 192 + 128]] as const) {
        const bytes = yield* forL1({ proof, ancestry })
        assert.strictEqual(size(bytes), length)
        assert.isTrue(yield* verify({ proof, ancestry }, bytes))
        const alone = yield* forL1({ proof, ancestry: undefined })
        assert.strictEqual(size(alone), 192 * proof.statement.leaves.length + 64)
        assert.isTrue(yield* verify({ proof, ancestry: undefined }, alone))
      }
    }))

  it.effect("ST-3: a single proof is its own sum", () =>
    Effect.gen(function*() {
      const { one } = yield* Scene
      assert.strictEqual(yield* forL1({ proof: one.proof, ancestry: undefined }), one.proof.bytes)
    }))

  it.effect("ST-3: sums depend on the whole statement", () =>
    Effect.gen(function*() {
      const { three, verify } = yield* Scene
      const withAncestry = yield* forL1(three)
      const alone = yield* forL1({ proof: three.proof, ancestry: undefined })
      const pairs = 192 * 3
      assert.strictEqual(slice(alone, 0, pairs), slice(withAncestry, 0, pairs))
      // The same proofs of the same blocks, summed for an update without ancestry, and for one with.
      const blockC = slice(withAncestry, -128, -64)
      const ancestryC = slice(withAncestry, -64)
      assert.isFalse(yield* verify({ ...three, ancestry: undefined }, concat([slice(alone, 0, pairs), blockC])))
      assert.isFalse(yield* verify(three, concat([slice(withAncestry, 0, -128), slice(alone, pairs), ancestryC])))
    }))

  it.effect("ST-3: one bit turned anywhere, and sums in each other's place, are refused", () =>
    Effect.gen(function*() {
      const { three, verify } = yield* Scene
      const bytes = yield* forL1(three)
      for (let word = 0; word < size(bytes) / 32; word++) {
        assert.isFalse(yield* verify(three, flipBit(bytes, 256 * word + 255) as HexBytes), `word ${word}`)
      }
      assert.isFalse(yield* verify(three, concat([slice(bytes, 0, -128), slice(bytes, -64), slice(bytes, -128, -64)])))
    }))

  it.effect("ST-8: what was summed for one account is refused for another", () =>
    Effect.gen(function*() {
      const { three, verify } = yield* Scene
      const copier = toAddress(`0x${"bb".repeat(20)}`)
      assert.isFalse(yield* verify(three, yield* forL1(three), copier))
      assert.isTrue(yield* verify(three, yield* forL1(three, copier), copier))
    }))

  it.effect("ST-3: the hash of the verifying keys is the verifier's", () =>
    Effect.gen(function*() {
      const { keysHash } = yield* Scene
      assert.strictEqual(verifyingKeysHash(yield* loadVerifyingKeys()), yield* keysHash)
    }))
})
