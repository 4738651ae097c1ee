// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Result } from "effect"
import { blockInput } from "../../../src/proofs/circom/CircuitInputs.ts"
import { devnetParameters } from "../../../src/proofs/circom/CircuitParameters.ts"
import { makeBlockProver } from "../../../src/proofs/honk/HonkProver.ts"
import { childrenOf } from "../../support/processes.ts"
import { alice, bob, witnesses } from "../fixture.ts"

const parameters = devnetParameters.block
const inputOf = (prover: typeof alice) => Result.getOrThrow(blockInput(witnesses[0]!, prover))

/** The public inputs of the first block's proof. */
const signalsOf = (prover: typeof alice): ReadonlyArray<bigint> => {
  const { header: { hash, proverFees, proverGasUsed }, parent } = witnesses[0]!
  return [BigInt(parent.hash), BigInt(hash), BigInt(prover), proverFees, proverGasUsed]
}

/** The processes that run `bb`, each under a shell of this process. */
const running = () =>
  childrenOf(process.pid).flatMap(({ pid }) => childrenOf(pid)).map(({ name }) => name).filter((name) => name === "bb")

describe("UltraHonk proofs of blocks", () => {
  it.live("are valid for their own block and prover, and for nothing else", () =>
    Effect.gen(function*() {
      const { prove, verify, witness } = yield* makeBlockProver(parameters)
      const proof = yield* prove(yield* witness(inputOf(alice)))
      assert.isTrue(yield* verify(signalsOf(alice), proof))
      assert.isFalse(yield* verify(signalsOf(bob), proof), "another prover")
      assert.isFalse(yield* verify(signalsOf(alice), proof.with(5_000, proof[5_000]! ^ 1)), "a changed bit")
      assert.isFalse(yield* verify(signalsOf(alice), proof.subarray(32)), "a field too few")
      assert.isFalse(
        yield* verify(signalsOf(alice), new Uint8Array(proof.length).fill(255)),
        "numbers beyond the field"
      )
      assert.isFalse(yield* verify(signalsOf(alice), new Uint8Array(proof.length)), "only zeros")
      // Points that are not on the curve, and other numbers that `bb` cannot read.
      for (let field = 16; field < 48; field++) {
        assert.isFalse(
          yield* verify(signalsOf(alice), Uint8Array.from(proof).fill(1, 32 * field + 1, 32 * field + 32)),
          `other bytes in field ${field}`
        )
      }
    }).pipe(Effect.scoped))

  it.live("OC-4: an interrupted proof is killed", () =>
    Effect.gen(function*() {
      const { prove, witness } = yield* makeBlockProver(parameters)
      const fiber = yield* Effect.forkScoped(prove(yield* witness(inputOf(alice))))
      while (running().length === 0) yield* Effect.sleep("5 millis")
      yield* Fiber.interrupt(fiber)
      assert.deepStrictEqual(running(), [])
    }).pipe(Effect.scoped))

  it.live("without the setup's points, nothing is downloaded: the error names the missing file", () =>
    Effect.gen(function*() {
      const error = yield* Effect.flip(makeBlockProver(parameters, { setup: "/nowhere" }))
      assert.match(error.message, /\/nowhere\/bn254_g1\.dat: the file or folder does not exist/)
    }).pipe(Effect.scoped))
})
