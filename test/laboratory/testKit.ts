/** What the tests of `lignum/testing` share. */
import { it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { toHex32 } from "../../src/domain/index.ts"
import { bundledProofs, ProofInvalid, ProofSystem } from "../../src/prover/index.ts"
import { TestRollup, type TestRollupOptions } from "../../src/testing/index.ts"

export const test = (name: string, body: (rollup: TestRollup["Service"]) => Generator, options?: TestRollupOptions) =>
  it.effect(name, () => Effect.provide(Effect.flatMap(TestRollup, Effect.fnUntraced(body)), TestRollup.layer(options)))

/** A proof system whose proof of a block is a text that `proofOf` makes. It accepts no other. */
export const systemOf = (proofOf, { id = "hashes", time = "10 seconds", ...others } = {}) =>
  Layer.effect(
    ProofSystem,
    bundledProofs({
      id,
      verifyingKeys: toHex32(1n),
      workers: 1,
      maxBlocks: 16,
      maxHeaders: 16,
      prove: (statement) => Effect.delay(Effect.succeed(proofOf(statement)), time),
      verify: ({ proof, statement }) =>
        proof === proofOf(statement) ? Effect.void : Effect.fail(new ProofInvalid({ reason: "forged" })),
      encode: () => Effect.succeed("0x01"),
      ...others
    })
  )

export const hashAndProver = ({ blockHash, prover }) => blockHash + prover.slice(2).toLowerCase()
