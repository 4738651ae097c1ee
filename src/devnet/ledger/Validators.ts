/**
 * The devnet's validators: keys from the seed, certificates by a seeded quorum.
 */
import type { QuorumCertificate } from "../../domain/Checkpoint.ts"
import type { Bytes32, HexBytes } from "../../domain/Hash.ts"
import {
  certifyDigest,
  deriveValidatorKeyPair,
  provePossession,
  quorumOf,
  type ValidatorKey,
  type ValidatorKeyPair,
  ValidatorSet
} from "../../domain/QuorumCertificate.ts"
import type { SchemeName } from "../../domain/signatures/SignatureScheme.ts"
import type { DevnetLedgerConfig } from "./DevnetLedgerConfig.ts"
import { seededRandom } from "./SeededRandom.ts"

/** The validators' key pairs, in the order of the signer bitmap. A stored devnet may have another scheme. */
export const devnetValidatorKeys = (config: DevnetLedgerConfig, scheme?: SchemeName): ReadonlyArray<ValidatorKeyPair> =>
  Array.from({ length: config.validators }, (_, index) => deriveValidatorKeyPair(`${config.seed}/${index}`, scheme))

/** The validator set as a verifier needs it. */
export const devnetValidatorSet = (config: DevnetLedgerConfig, epoch = 0n): ValidatorSet => {
  const [first, ...rest] = devnetValidatorKeys(config).map((pair) => pair.publicKey)
  return new ValidatorSet({ epoch, publicKeys: [first!, ...rest] })
}

/** What the registry on L1 is deployed with: the public keys and a proof of possession for each, in order. */
export const devnetValidatorRegistration = (
  config: DevnetLedgerConfig,
  scheme?: SchemeName
): { readonly publicKeys: ReadonlyArray<ValidatorKey>; readonly possessions: ReadonlyArray<HexBytes> } => {
  const pairs = devnetValidatorKeys(config, scheme)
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
