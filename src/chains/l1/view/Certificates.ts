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

/** Returns the oldest `checkedAhead` unsettled checkpoints that have a certificate of an unknown scheme (CP-8). */
const ofUnknownScheme = ({ beyond }: RollupState): ReadonlyArray<LiveCheckpoint> =>
  beyond.slice(0, checkedAhead).filter(({ unknownScheme }) => unknownScheme !== undefined)

/**
 * Returns the checkpoints of an unknown scheme that a program must not use yet. A valid certificate of the head covers
 * them, because a checkpoint's id is the hash of its parent's id, too.
 *
 * @param uncertified what {@link Uncertified} has returned for this state
 */
export const findUnverifiable = (
  state: RollupState,
  uncertified: ReadonlyArray<BlockNumber>
): ReadonlyArray<LiveCheckpoint> => {
  const head = state.beyond.at(-1)
  const isCovered = head === undefined ||
    (head.unknownScheme === undefined && !uncertified.includes(head.checkpoint.number))
  return isCovered ? [] : ofUnknownScheme(state)
}

/** Returns the checkpoints to verify: the oldest ones, and the head if it must cover some of an unknown scheme. */
const checkpointsToVerify = (state: RollupState): ReadonlyArray<LiveCheckpoint> => {
  const head = ofUnknownScheme(state).length > 0 ? state.beyond.slice(checkedAhead).slice(-1) : []
  return [...state.beyond.slice(0, checkedAhead), ...head].filter(({ unknownScheme }) => unknownScheme === undefined)
}

/**
 * Returns the numbers of the checkpoints with invalid certificates, among the oldest `checkedAhead` unsettled ones. A
 * certificate of an unknown scheme is not judged.
 */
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
      Effect.filter(checkpointsToVerify(state), (live) => isInvalid(state, live)),
      (invalid) => invalid.map(({ checkpoint }) => checkpoint.number)
    )
})
