/**
 * The proof system of a command that stays running (protocol 2), with or without merges.
 */
import { Effect, type Scope } from "effect"
import { type BlockClaim, bundledProofs, type ProvenBlock } from "../BundledProofs.ts"
import { mergedProofs, type ProvenRange, type RangeClaim, rangeClaim } from "../MergedProofs.ts"
import type { ProofSystem } from "../ProofSystem.ts"
import type { CommandManifest } from "./CommandManifest.ts"
import { type ResidentOptions, residentProver } from "./ResidentProver.ts"

const claimOf = ({ parentHash, ...leaf }: BlockClaim): RangeClaim => rangeClaim(parentHash, [leaf])

const rangeOf = ({ proof, statement }: ProvenBlock): ProvenRange => ({ statement: claimOf(statement), proof: Buffer.from(proof.slice(2), "hex") })

export const residentProofs = Effect.fnUntraced(function*(
  { maxBlocks, maxHeaders, merges, recycleAfter, system, timeouts, verifyingKeys }: CommandManifest,
  options: Pick<ResidentOptions, "command" | "keys" | "niceness" | "workers">
): Effect.fn.Return<ProofSystem["Service"], never, Scope.Scope> {
  const { encode, merge, prove, verify } = yield* residentProver({ ...options, system, timeouts, recycleAfter, maxProofBytes: 60_000 })
  const limits = { id: system, verifyingKeys, workers: options.workers, maxBlocks, maxHeaders }
  if (merges) {
    return yield* mergedProofs({
      ...limits,
      prove,
      merge,
      verify,
      encode: ({ range, ...update }, onProgress) => encode({ ...update, parts: [range] }, onProgress)
    })
  }
  return yield* bundledProofs({
    ...limits,
    prove: (statement, witness, onProgress) =>
      Effect.map(prove(claimOf(statement), witness, onProgress), (bytes) => `0x${Buffer.from(bytes).toString("hex")}` as const),
    verify: (block) => verify(rangeOf(block)),
    encode: ({ blocks, ...update }) => encode({ ...update, parts: blocks.map(rangeOf) }, () => Effect.void)
  })
})
