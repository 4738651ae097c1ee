/**
 * Signs and verifies what a single validator states outside L1: its announcement of addresses, and its terms (LK-1,
 * LK-6).
 *
 * Each kind has its own domain separation tag, and the digest has the rollup's identity. So a statement never verifies
 * as another kind, as a checkpoint, or for another rollup.
 */
import { Result } from "effect"
import { encodeAbiParameters, keccak256, parseAbiParameters } from "viem/utils"
import type { Address, Bytes32, CheckpointId, HexBytes } from "./Hash.ts"
import { decodeG1, decodeG2, signWith, type ValidatorKey, verifyWith } from "./QuorumCertificate.ts"
import { memoize } from "./Memoize.ts"

/** RFC 9380 domain separation tags. */
const tags = {
  announcement: "LIGNUM-ANNOUNCEMENT-V1-BLS12381G1_XMD:SHA-256_SSWU_RO_",
  terms: "LIGNUM-TERMS-V1-BLS12381G1_XMD:SHA-256_SSWU_RO_"
}

export interface RollupIdentity {
  readonly chainId: number
  readonly registry: Address
  readonly genesis: CheckpointId
}

export interface Statement {
  readonly kind: keyof typeof tags
  readonly rollup: RollupIdentity
  readonly text: string
}

const digestFields = parseAbiParameters("uint256 chainId, address registry, bytes32 genesis, string text")

/**
 * Returns the keccak256 hash that a validator signs: of the ABI-encoded chain id, registry, genesis checkpoint and
 * text.
 */
const digestOf = ({ rollup: { chainId, genesis, registry }, text }: Statement): Bytes32 =>
  keccak256(encodeAbiParameters(digestFields, [BigInt(chainId), registry, genesis, text]))

/** Returns a validator's BLS signature over a statement, under the domain separation tag of the statement's kind. */
export const signStatement = (secretKey: Uint8Array, statement: Statement): HexBytes =>
  signWith(secretKey, digestOf(statement), tags[statement.kind])

/** Decodes a validator's key, with a cache, because the subgroup check is slow. */
const decodeKey = memoize((publicKey: ValidatorKey) => decodeG2(publicKey), (publicKey) => publicKey, 256)

/** Verifies a signature, with a cache, because readers poll and meet the same signature many times. */
const verify = memoize(
  (publicKey: ValidatorKey, digest: Bytes32, tag: string, signature: HexBytes): boolean => {
    const points = Result.all({ key: decodeKey(publicKey), point: decodeG1(signature) })
    return Result.isSuccess(Result.flatMap(points, ({ key, point }) => verifyWith(point, digest, tag, key)))
  },
  (...parts) => parts.join()
)

/** Whether `signature` is this key's BLS signature over the statement. False for a malformed key or signature. */
export const isSignedStatement = (publicKey: ValidatorKey, statement: Statement, signature: HexBytes): boolean =>
  verify(publicKey, digestOf(statement), tags[statement.kind], signature)
