/**
 * The devnet's validators: keys from the seed, certificates by a seeded quorum.
 */
import type { QuorumCertificate } from "../../domain/Checkpoint.ts"
import type { Bytes32, HexBytes } from "../../domain/Hash.ts"
import {
  certifyDigest,
  fitKeyPair,
  provePossession,
  quorumOf,
  type ValidatorKey,
  type ValidatorKeyPair,
  validatorKeyPairFrom,
  ValidatorSet
} from "../../domain/QuorumCertificate.ts"
import type { DevnetLedgerConfig } from "./DevnetLedgerConfig.ts"
import { seededRandom } from "./SeededRandom.ts"

/**
 * The validators' key pairs, in the order of the signer bitmap.
 *
 * @param deployed the set on L1, because a stored devnet may have other keys than a new one
 */
export const devnetValidatorKeys = (
  config: DevnetLedgerConfig,
  deployed?: Pick<ValidatorSet, "scheme">
): ReadonlyArray<ValidatorKeyPair> =>
  Array.from({ length: config.validators }, (_, index) => validatorKeyPairFrom(`${config.seed}/${index}`))
    .map((pair) => deployed === undefined ? pair : fitKeyPair(deployed, pair))

/** The validator set as a verifier needs it. */
export const devnetValidatorSet = (config: DevnetLedgerConfig, epoch = 0n): ValidatorSet => {
  const [first, ...rest] = devnetValidatorKeys(config).map((pair) => pair.publicKey)
  return new ValidatorSet({ epoch, publicKeys: [first!, ...rest] })
}

/** What the registry on L1 is deployed with: the public keys and a proof of possession for each, in order. */
export const devnetValidatorRegistration = (
  config: DevnetLedgerConfig,
  deployed?: Pick<ValidatorSet, "scheme">
): { readonly publicKeys: ReadonlyArray<ValidatorKey>; readonly possessions: ReadonlyArray<HexBytes> } => {
  const pairs = devnetValidatorKeys(config, deployed)
  return { publicKeys: pairs.map((pair) => pair.publicKey), possessions: pairs.map(provePossession) }
}

/** A digest with the certificate of a random quorum, every fourth time of all validators (CP-2). */
export const certifyAsQuorum = (
  config: DevnetLedgerConfig,
  keys: ReadonlyArray<ValidatorKeyPair>,
  digest: Bytes32
): QuorumCertificate => {
  const random = seededRandom(config.seed, "quorum", digest)
  const quorum = quorumOf(keys.length)
  const count = random.chance(1, 4) ? keys.length : quorum + random.integer(keys.length - quorum + 1)
  return certifyDigest(
    digest,
    new Map(random.choose(count, keys.length).map((index) => [index, keys[index]!.secretKey]))
  )
}
