/**
 * Signs and verifies what a single validator states outside L1: its announcement of addresses, and its terms (LK-1,
 * LK-6).
 *
 * Each kind has its own purpose, and the digest has the rollup's identity. So a statement never verifies
 * as another kind, as a checkpoint, or for another rollup.
 */
import { Result } from "effect"
import { encodeAbiParameters, keccak256, parseAbiParameters } from "viem/utils"
import type { Address, Bytes32, CheckpointId, HexBytes } from "./Hash.ts"
import { signDigest, type ValidatorKey, type ValidatorSecret, verifySignature } from "./QuorumCertificate.ts"

const purposes = { announcement: "Announcement", terms: "Terms" } as const

export interface RollupIdentity {
  readonly chainId: number
  readonly registry: Address
  readonly genesis: CheckpointId
}

export interface Statement {
  readonly kind: keyof typeof purposes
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

/** Returns a validator's signature of a statement. */
export const signStatement = (secretKey: ValidatorSecret, statement: Statement): HexBytes =>
  signDigest(secretKey, digestOf(statement), purposes[statement.kind])

/** Whether `signature` is this key's signature of the statement. False for a malformed key or signature. */
export const isSignedStatement = (publicKey: ValidatorKey, statement: Statement, signature: HexBytes): boolean =>
  Result.isSuccess(verifySignature([publicKey], digestOf(statement), signature, purposes[statement.kind]))
