/**
 * What lignum needs of a signature scheme for validators (CP-2, CP-8). Roles do not use a scheme themselves: they call
 * `QuorumCertificate.ts` and `ValidatorStatement.ts`, which choose the scheme by the key.
 */
import { type Result, Schema } from "effect"
import type { Bytes32, HexBytes } from "../Hash.ts"

/** New rollups have secp256k1. Those from before version 0.13.0 have BLS12-381 for ever. */
export type SchemeName = "secp256k1" | "BLS12-381"

/** What a signature is for. It is the name of the EIP-712 type. */
export type Purpose = "Checkpoint" | "Decision" | "Possession" | "Announcement" | "Terms"

/** The signature of some validators, who are given by their places in the set, in ascending order. */
export interface CertificatePart {
  readonly seats: ReadonlyArray<number>
  readonly signature: HexBytes
}

export interface SignatureScheme {
  /** Makes a secret from the system's randomness. */
  readonly randomSecret: () => Uint8Array
  /** Derives a secret from a text. No two schemes derive the same one. */
  readonly deriveSecret: (text: string) => Uint8Array
  /** Computes a secret's public key. Throws if the bytes are no secret of this scheme. */
  readonly derivePublicKey: (secret: Uint8Array) => HexBytes
  readonly sign: (secret: Uint8Array, purpose: Purpose, digest: Bytes32) => HexBytes
  /** Joins the signatures of distinct validators into a certificate's signature. It does not verify them. */
  readonly join: (parts: ReadonlyArray<CertificatePart>) => Result.Result<HexBytes, SignatureError>
  /** Checks that all these keys, in this order, have signed a digest. */
  readonly verify: (
    keys: ReadonlyArray<HexBytes>,
    purpose: Purpose,
    digest: Bytes32,
    signature: HexBytes
  ) => Result.Result<void, SignatureError>
}

/** The bytes are no usable curve point. Their sender is at fault: ask another relay. */
export class PointMalformed extends Schema.TaggedError<PointMalformed>()("PointMalformed", {
  /** Which point: the certificate's signature or a validator's key. */
  point: Schema.String,
  reason: Schema.String
}) {
  override get message(): string {
    return `the ${this.point} is not a usable point: ${this.reason}`
  }
}

/** The signature is not one of these signers over this digest. Check chain id, registry address, epoch and bitmap. */
export class SignatureInvalid extends Schema.TaggedError<SignatureInvalid>()("SignatureInvalid", {}) {
  override get message(): string {
    return "the signature does not verify: check chain id, registry address, epoch and signer bitmap"
  }
}

export type SignatureError = PointMalformed | SignatureInvalid

/** The end of an `UnknownScheme`'s message, by which an alarm knows that no provider is at fault. */
export const unknownSchemeRemedy = "which this version cannot verify: upgrade lignum"

/** The registry's validators sign by a contract's scheme, so this version can verify nothing that they sign (CP-8). */
export class UnknownScheme extends Schema.TaggedError<UnknownScheme>()("UnknownScheme", { scheme: Schema.String }) {
  override get message(): string {
    return `the validators use the signature scheme ${this.scheme}, ${unknownSchemeRemedy}`
  }
}
