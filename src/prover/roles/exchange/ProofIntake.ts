/**
 * Offers a peer's proof to the planner. The file of a large one is fetched only if the planner wants the proof,
 * and stays in the store only if the proof is valid (OC-1).
 */
import { Effect, Option } from "effect"
import type { ProofId } from "../../../domain/Hash.ts"
import type { Proof } from "../../../domain/Proof.ts"
import { ProofFiles } from "../../../proofs/ProofFiles.ts"
import { type ProofInvalid, ProofSystem } from "../../../proofs/ProofSystem.ts"
import type { FetchFile } from "../../gossip/ProofGossip.ts"
import { type BlocksUnknown, orNotStored, type ProofNotStored, TreePlanner } from "../planner/TreePlanner.ts"

/** Offers a proof to the planner, and returns whether the planner has kept it. */
export type ProofIntake = (
  proof: Proof,
  fetchFile: FetchFile
) => Effect.Effect<boolean, ProofInvalid | BlocksUnknown | ProofNotStored>

/** Stores a large proof's file and offers the proof. The caller has checked the file against the proof's hash. */
export const offerWithFile = Effect.fnUntraced(function*(
  planner: TreePlanner["Service"],
  files: ProofFiles,
  proof: Proof,
  file: Uint8Array
): Effect.fn.Return<boolean, ProofInvalid | BlocksUnknown | ProofNotStored> {
  yield* orNotStored(files.put(proof, file))
  return yield* Effect.tapError(planner.offer({ proof }), () => orNotStored(files.discard(proof.id)))
})

/**
 * Makes the intake for peers' proofs.
 *
 * @param onMissing runs when no peer has sent a file
 */
export const makeProofIntake = Effect.fnUntraced(function*(
  onMissing: Effect.Effect<void>
): Effect.fn.Return<ProofIntake, never, ProofSystem | TreePlanner> {
  const planner = yield* TreePlanner
  const files = yield* ProofFiles
  const { id: system, maxProofBytes = 0 } = yield* ProofSystem
  const fetching = new Set<ProofId>()

  // The sender is not blamed: provers cannot all change their manifests at the same moment.
  const warnOfSize = yield* Effect.cachedWithTTL(
    Effect.logWarning(
      `peers announce ${system} proofs of more than ${maxProofBytes} bytes, which this node does not fetch: ` +
        "compare `maxProofBytes` in its manifest with the rollup's"
    ),
    "10 minutes"
  )

  const fetchAndOffer = Effect.fnUntraced(function*(proof: Proof, fetchFile: FetchFile) {
    if (!(yield* planner.wants({ statement: proof.statement }))) return false
    const file = yield* fetchFile
    if (Option.isNone(file)) return yield* Effect.as(onMissing, false)
    return yield* offerWithFile(planner, files, proof, file.value)
  })

  return (proof, fetchFile) =>
    Effect.suspend(() => {
      if (proof.files === undefined) return planner.offer({ proof })
      if (proof.files[0].size > maxProofBytes) return Effect.as(warnOfSize, false)
      if (fetching.has(proof.id)) return Effect.succeed(false)
      fetching.add(proof.id)
      return Effect.ensuring(fetchAndOffer(proof, fetchFile), Effect.sync(() => fetching.delete(proof.id)))
    })
})
