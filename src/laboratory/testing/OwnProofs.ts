/**
 * Lets the model's L1 take the proofs of a test's own proof system.
 *
 * The model cannot run a verifier contract. So the system's own verifier stands in for it: what that accepts is
 * replaced by the only proof of the same claim that the model accepts.
 */
import { Effect } from "effect"
import type { HexBytes } from "../../domain/Hash.ts"
import { ProofInvalid, type ProofSystem, ProvingFailed, type Submission } from "../../proofs/ProofSystem.ts"
import { modelProofOf, modelProofSystems } from "../ModelProofs.ts"
import type { OperatorOptions } from "../Simulation.ts"

type System = ProofSystem["Service"]

const { id } = modelProofSystems.groth16

const forModel = (system: System, { ancestry, proof }: Submission): HexBytes =>
  modelProofOf({
    system: id,
    keys: "",
    from: proof.statement.from.hash,
    leaves: proof.statement.leaves,
    mergers: system.mergersOf(proof),
    path: ancestry === undefined ? [] : [ancestry.end, ...ancestry.via, ancestry.checkpointBlock]
  })

const acceptedByModel = (system: System): System => ({
  ...system,
  proveForL1: Effect.fnUntraced(function*(submission, onProgress) {
    const bytes = yield* system.proveForL1(submission, onProgress)
    const subject = `the update to block ${submission.proof.statement.to.number}`
    yield* Effect.andThen(system.verify(submission.proof), system.verifyForL1(submission, bytes)).pipe(
      Effect.mapError(({ message }) => new ProvingFailed({ subject, reason: message, retry: true }))
    )
    return forModel(system, submission)
  }),
  verifyForL1: (submission, bytes) => {
    const invalid = new ProofInvalid({ reason: "its bytes are not those of its proofs" })
    return bytes === forModel(system, submission) ? Effect.void : Effect.fail(invalid)
  }
})

/** The options of an operator that proves with this system, in the place of the model's first one. */
export const provingWith = (system: System): Pick<OperatorOptions, "programs" | "provider"> => ({
  programs: () => acceptedByModel(system),
  provider: (l1) => ({ ...l1, proofSystems: { [system.id]: { id } } })
})
