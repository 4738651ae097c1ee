/**
 * Ends a verification that hangs, in any proof system (ND-4). Verifications run outside of jobs, so
 * a job's time limit does not cover them.
 */
import { Duration, Effect } from "effect"
import { type ProofSystem, ProvingFailed, usualVerifyLimit, VerificationHung } from "../../proofs/ProofSystem.ts"

type System = ProofSystem["Service"]

/** Limits the verifications of a system, and its steps that verify their inputs and are no jobs. */
export const withVerifyLimit = (system: System): System => {
  const duration = system.verifyLimit ?? usualVerifyLimit
  const hung = () => new VerificationHung({ system: system.id, after: Duration.format(duration) })
  // A verifier that fails says nothing about the proof, so its sender is not blamed.
  const verifying = <E>(verify: Effect.Effect<void, E>) =>
    Effect.timeoutOrElse(verify, { duration, orElse: () => Effect.die(hung()) })
  const assembling = <A>(subject: string, step: Effect.Effect<A, ProvingFailed>) =>
    Effect.timeoutOrElse(step, {
      duration,
      orElse: () => Effect.fail(new ProvingFailed({ subject, reason: hung().message, retry: true }))
    })
  return {
    ...system,
    verify: (proof) => verifying(system.verify(proof)),
    verifyAncestry: (proof) => verifying(system.verifyAncestry(proof)),
    verifyForL1: (submission, bytes) => verifying(system.verifyForL1(submission, bytes)),
    merge: system.mergeWork ? system.merge : (...parts) => assembling("a merge", system.merge(...parts)),
    proveForL1: system.updateWork
      ? system.proveForL1
      : (...parts) => assembling("an update", system.proveForL1(...parts))
  }
}
