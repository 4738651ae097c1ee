/**
 * Lets the model's L1 judge the proofs of a test's own proof system.
 *
 * The model cannot run a verifier contract. So the verifier of the rollup's system stands in for it: what that accepts
 * is replaced by the only proof of the same claim that the model accepts. All else becomes a proof that L1 refuses.
 */
import { Effect } from "effect"
import type { HexBytes } from "../../domain/Hash.ts"
import { ProofInvalid, type ProofSystem, ProvingFailed, type Submission } from "../../proofs/ProofSystem.ts"
import { modelProofOf, modelProofSystems } from "../ModelProofs.ts"

export type System = ProofSystem["Service"]

/** The model's L1 knows every test's proof system by this name. */
export const testSystem = "groth16"

/** No verifier on the model's L1 has these keys. */
const forgersKeys = " of a forger"

const forModel = (system: System, keys: string, { ancestry, proof }: Submission): HexBytes =>
  modelProofOf({
    system: modelProofSystems[testSystem].id,
    keys,
    from: proof.statement.from.hash,
    leaves: proof.statement.leaves,
    mergers: system.mergersOf(proof),
    path: ancestry === undefined ? [] : [ancestry.end, ...ancestry.via, ancestry.checkpointBlock]
  })

const verifyUpdate = Effect.fnUntraced(function*(
  system: System,
  submission: Submission,
  bytes: HexBytes
): Effect.fn.Return<void, ProofInvalid> {
  yield* system.verify(submission.proof)
  if (submission.ancestry !== undefined) yield* system.verifyAncestry(submission.ancestry)
  yield* system.verifyForL1(submission, bytes)
})

/**
 * Makes a prover's system send the model's proofs to L1.
 *
 * @param verifier decides for L1
 * @param keys the model's name for that verifier's keys
 */
export const judgedBy = (verifier: System, keys: string, system: System): System => {
  const judge = Effect.fnUntraced(function*(submission: Submission, bytes: HexBytes) {
    const isValid = verifier === system || (yield* Effect.isSuccess(verifyUpdate(verifier, submission, bytes)))
    return isValid ? forModel(verifier, keys, submission) : forModel(system, forgersKeys, submission)
  })
  return {
    ...system,
    proveForL1: Effect.fnUntraced(function*(submission, onProgress) {
      const bytes = yield* system.proveForL1(submission, onProgress)
      const subject = `the update to block ${submission.proof.statement.to.number}`
      yield* verifyUpdate(system, submission, bytes).pipe(
        Effect.mapError(({ message }) => new ProvingFailed({ subject, reason: message, retry: true }))
      )
      return yield* judge(submission, bytes)
    }),
    // The prover's own verifier has accepted both kinds of proofs.
    verifyForL1: (submission, bytes) => {
      const isOwn = [keys, forgersKeys].some((each) => bytes === forModel(system, each, submission))
      return isOwn ? Effect.void : Effect.fail(new ProofInvalid({ reason: "its bytes are not those of its proofs" }))
    }
  }
}
