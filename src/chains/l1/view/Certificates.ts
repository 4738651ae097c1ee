/**
 * Verifies the certificates of unsettled checkpoints. The registry has checked them too, but does not store them
 * (CP-2).
 */
import { Context, Effect, Result } from "effect"
import type { BlockNumber } from "../../../domain/Amount.ts"
import type { CertificateDomain } from "../../../domain/Checkpoint.ts"
import { verifyCertificate } from "../../../domain/QuorumCertificate.ts"
import type { LiveCheckpoint, RollupState } from "../RollupState.ts"

/** Verifies a certificate. Simulations with many nodes replace it, to verify each one only once. */
export const CertificateCheck = Context.Reference<typeof verifyCertificate>("lignum/CertificateCheck", {
  defaultValue: () => verifyCertificate
})

/** Number of checkpoints beyond the tip whose certificates are checked. */
export const checkedAhead = 256

/** Returns the numbers of the checkpoints with invalid certificates, among the oldest `checkedAhead` unsettled ones. */
export type Uncertified = (state: RollupState) => Effect.Effect<ReadonlyArray<BlockNumber>>

/** Creates a function that finds invalid certificates. It verifies each checkpoint only once. */
export const makeUncertified = Effect.fnUntraced(function*(
  { chainId, registry }: Omit<CertificateDomain, "epoch">
): Effect.fn.Return<Uncertified> {
  const check = yield* CertificateCheck
  const verdicts = new WeakMap<LiveCheckpoint, boolean>()

  const isInvalid = Effect.fnUntraced(function*({ validators }: RollupState, live: LiveCheckpoint) {
    const known = live.inSnapshot ?? verdicts.get(live)
    if (known !== undefined) return !known
    const { certificate, checkpoint, epoch } = live
    const set = validators.find((each) => each.epoch === epoch)
    const domain = { chainId, registry, epoch }
    const holds = set !== undefined && Result.isSuccess(check(set, domain, checkpoint, certificate))
    verdicts.set(live, holds)
    // A check takes milliseconds for each signer, and after a long stop there may be hundreds. Yield to other roles.
    yield* Effect.yieldNow
    return !holds
  })

  return (state) =>
    Effect.map(
      Effect.filter(state.beyond.slice(0, checkedAhead), (live) => isInvalid(state, live)),
      (invalid) => invalid.map(({ checkpoint }) => checkpoint.number)
    )
})
