/**
 * Compares a ledger's witness file with the size and the hash in its witness, without storing it.
 */
import { Effect, Stream } from "effect"
import { createHash } from "node:crypto"
import type { LedgerSource, LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import type { BlockNumber } from "../../domain/Amount.ts"
import type { WitnessFileRef } from "../../domain/BlockWitness.ts"
import { explainCondition } from "../../domain/Condition.ts"
import { endBeyond } from "../../prover/witnesses/WitnessDownload.ts"

/**
 * Streams a block's witness file, and returns how it differs from its size and hash. Returns undefined if it matches,
 * if the block has no file, or if the block was replaced meanwhile.
 */
export const faultOfFile = Effect.fnUntraced(function*(
  ledger: LedgerSource["Service"],
  block: BlockNumber
): Effect.fn.Return<string | undefined, LedgerUnavailable> {
  const { file: expected, header } = yield* ledger.witness(block)
  if (expected === undefined) return undefined
  const hash = createHash("sha256")
  const bytes = endBeyond(expected.size)(ledger.witnessFile?.(block) ?? Stream.empty)
  const size = yield* Stream.runFold(bytes, () => 0, (sum, chunk) => {
    hash.update(chunk)
    return sum + chunk.length
  })
  const found: WitnessFileRef = { size, sha256: `0x${hash.digest("hex")}` }
  if (size === expected.size && found.sha256 === expected.sha256) return undefined
  const wasReplaced = (yield* ledger.witness(block)).header.hash !== header.hash
  return wasReplaced ? undefined : explainCondition({ _tag: "WitnessFileDiffers", block, expected, found })
})
