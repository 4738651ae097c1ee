/**
 * The certificates of a simulation's validators. They are real (CP-2). Verifying one takes tens of milliseconds, so a
 * simulation verifies only those that its own validators did not make.
 */
import { Result } from "effect"
import { checkpointDigest, type QuorumCertificate } from "../domain/Checkpoint.ts"
import type { Bytes32 } from "../domain/Hash.ts"
import {
  certifyDigest,
  quorumOf,
  type ValidatorKey,
  type ValidatorKeyPair,
  validatorKeyPairFrom,
  verifyCertificate
} from "../domain/QuorumCertificate.ts"
import { memoize } from "../domain/Memoize.ts"

/** Number of certificates to remember. */
const most = 10_000

/** The key pairs of a seed's validators, in the order of the signer bitmap. */
export const validatorKeys = memoize(
  (seed: string, count: number): ReadonlyArray<ValidatorKeyPair> =>
    Array.from({ length: count }, (_, i) => validatorKeyPairFrom(`${seed}/${i}`)),
  (seed, count) => `${count} ${seed}`
)

/** Everything that decides whether a certificate is valid, as text. */
const claimOf = (keys: ReadonlyArray<ValidatorKey>, digest: Bytes32, { signature, signers }: QuorumCertificate) =>
  [...keys, digest, signature, signers].join()

const valid = new Set<string>()

const noteValid = (claim: string): void => {
  if (valid.size >= most) valid.clear()
  valid.add(claim)
}

/** A digest as certified by the smallest quorum of a seed's validators. */
export const certify = memoize(
  (digest: Bytes32, seed: string, count: number) => {
    const pairs = validatorKeys(seed, count)
    const certificate = certifyDigest(
      digest,
      new Map(pairs.slice(0, quorumOf(count)).map(({ secretKey }, i) => [i, secretKey]))
    )
    noteValid(claimOf(pairs.map(({ publicKey }) => publicKey), digest, certificate))
    return certificate
  },
  (digest, seed, count) => `${digest} ${count} ${seed}`,
  most
)

/** Checks a certificate, with the same result as `verifyCertificate`. */
export const checkCertificate: typeof verifyCertificate = (set, domain, checkpoint, certificate) => {
  const claim = claimOf(set.publicKeys, checkpointDigest(domain, checkpoint.id), certificate)
  if (set.epoch === domain.epoch && valid.has(claim)) return Result.void
  return Result.map(verifyCertificate(set, domain, checkpoint, certificate), () => noteValid(claim))
}
