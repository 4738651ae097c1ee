/**
 * Ancestry for proof systems whose final proof covers it (ST-2). It is the chain of headers itself, which every node
 * can check at no cost.
 */
import { Effect, Result, Schema } from "effect"
import { hexToString, stringToHex } from "viem/utils"
import { Header } from "../domain/Block.ts"
import type { BlockHash } from "../domain/Hash.ts"
import { AncestryProof, type ProofSystemId } from "../domain/Proof.ts"
import { ProofInvalid, type ProofSystem, ProvingFailed } from "./ProofSystem.ts"
import { currentBlockNoun } from "../platform/telemetry/Speaker.ts"

const Headers = Schema.fromJsonString(Schema.toCodecJson(Schema.Array(Header)))
const encodeHeaders = Schema.encodeSync(Headers)
const decodeHeaders = Schema.decodeUnknownResult(Headers)

/**
 * Returns the ancestry functions of a proof system that uses plain header chains.
 *
 * @param maxHeaders the maximum number of headers after an update's last block
 */
export const headerChains = (system: ProofSystemId, maxHeaders: number) => {
  /** The headers after `end`, or why they do not lead to the checkpoint's block. */
  const read = (
    { bytes, checkpointBlock, end, system: its, via }: AncestryProof
  ): Result.Result<ReadonlyArray<Header>, string> => {
    if (its !== system) return Result.fail(`it is a ${its} proof`)
    if (via.length > 0) return Result.fail("it names blocks between its ends")
    const decoded = decodeHeaders(hexToString(bytes))
    if (Result.isFailure(decoded)) return Result.fail("it is not a list of headers")
    const headers = decoded.success
    if (headers.length === 0 || headers.length > maxHeaders)
      return Result.fail(`it has ${headers.length} headers, and not 1 to ${maxHeaders}`)
    let reached: BlockHash = end
    for (const { hash, parentHash } of headers) {
      if (parentHash !== reached) return Result.fail("a header does not continue the one before")
      reached = hash
    }
    return reached === checkpointBlock ? Result.succeed(headers) : Result.fail("its headers lead to another block")
  }

  const proveAncestry: ProofSystem["Service"]["proveAncestry"] = Effect.fnUntraced(function*(headers) {
    const [first, ...rest] = headers
    const last = headers.at(-1)
    const subject = `the ancestry of ${(yield* currentBlockNoun).one} ${last?.number ?? "?"}`
    const failed = (reason: string) => new ProvingFailed({ subject, reason, retry: false })
    if (first === undefined || last === undefined) return yield* failed("there are no headers")
    const proof = new AncestryProof({
      system,
      end: first.hash,
      via: [],
      checkpointBlock: last.hash,
      bytes: stringToHex(encodeHeaders(rest))
    })
    yield* Effect.mapError(Effect.fromResult(read(proof)), failed)
    return proof
  })

  const verifyAncestry: ProofSystem["Service"]["verifyAncestry"] = (proof) =>
    Effect.asVoid(Effect.mapError(Effect.fromResult(read(proof)), (reason) => new ProofInvalid({ reason })))

  return {
    proveAncestry,
    verifyAncestry,
    /** The headers of a verified proof, or none where an update's last block has the checkpoint. */
    headersOf: (proof: AncestryProof | undefined): ReadonlyArray<Header> =>
      proof === undefined ? [] : Result.getOrThrow(read(proof))
  }
}
