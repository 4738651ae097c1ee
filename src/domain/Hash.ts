/**
 * Hashes and L1 addresses, branded by what they name.
 *
 * What a circuit opens hashes with Poseidon2 over the BN254 scalar field; everything that L1 recomputes hashes with
 * keccak256. A rollup chooses one of the two for its headers.
 */
import { permute, poseidon2Hash } from "@zkpassport/poseidon2"
import { Schema } from "effect"
import { getAddress } from "viem/utils"
import { memoize } from "./Memoize.ts"

/** Order of the BN254 scalar field: every Poseidon2 hash and every circuit signal lies below it. */
export const fieldOrder = 21888242871839275222246405745257275088548364400416034343698204186575808495617n

/** An element of the BN254 scalar field: a decimal string on the wire. */
export const FieldElement = Schema.BigIntFromString.check(
  Schema.isBetweenBigInt({ minimum: 0n, maximum: fieldOrder - 1n })
)
export type FieldElement = typeof FieldElement.Type

/**
 * Whether a text after `0x` is an even number of lower-case hex digits. A pattern for the whole text would overflow the
 * stack at 4 MB.
 */
const isHex = (text: string): boolean => text.length % 2 === 0 && !/[^0-9a-f]/.test(text.slice(2))

/** Any byte string, `0x` and an even number of lower-case digits. */
export const HexBytes = Schema.TemplateLiteral(["0x", Schema.String]).check(
  Schema.makeFilter(isHex, {
    expected: "0x and an even number of lower-case hexadecimal digits",
    toJsonSchema: () => ({ pattern: "^0x([0-9a-f]{2})*$" })
  })
)
export type HexBytes = typeof HexBytes.Type

/** 32 bytes, `0x` and 64 lower-case digits. */
export const Bytes32 = Schema.TemplateLiteral(["0x", Schema.String]).check(
  Schema.isPattern(/^0x[0-9a-f]{64}$/, { expected: "0x and 64 lower-case hexadecimal digits" })
)
export type Bytes32 = typeof Bytes32.Type

/** 32 bytes below {@link fieldOrder}. */
const FieldHash = Bytes32.check(
  Schema.makeFilter((hex: string) => BigInt(hex) < fieldOrder || "a hash below the BN254 scalar field's order")
)

/** A header's hash: Poseidon2, or keccak256 with the top three bits cleared. */
export const BlockHash = FieldHash.pipe(Schema.brand("BlockHash"))
export type BlockHash = typeof BlockHash.Type

/** Commitment to the rollup's state after a block. Only a keccak header may use all 256 bits of its three roots. */
export const StateRoot = Bytes32.pipe(Schema.brand("StateRoot"))
export type StateRoot = typeof StateRoot.Type

/** Commitment to a block's transactions. */
export const TransactionsRoot = Bytes32.pipe(Schema.brand("TransactionsRoot"))
export type TransactionsRoot = typeof TransactionsRoot.Type

/** Commitment to the messages from L1 that a rollup has taken in. */
export const InboxHash = Bytes32.pipe(Schema.brand("InboxHash"))
export type InboxHash = typeof InboxHash.Type

/** Who may spend an account: Poseidon2 of the Baby Jubjub public key. */
export const Owner = FieldHash.pipe(Schema.brand("Owner"))
export type Owner = typeof Owner.Type

/** keccak256 over a checkpoint's contents; the L1 registry's key for it. */
export const CheckpointId = Bytes32.pipe(Schema.brand("CheckpointId"))
export type CheckpointId = typeof CheckpointId.Type

/** keccak256 over (statement, system, bytes): a proof is addressed by its content. */
export const ProofId = Bytes32.pipe(Schema.brand("ProofId"))
export type ProofId = typeof ProofId.Type

/** An L1 transaction's hash. */
export const TransactionHash = Bytes32.pipe(Schema.brand("TransactionHash"))
export type TransactionHash = typeof TransactionHash.Type

/**
 * Whether an address has its EIP-55 checksum. It is cached, because the same few addresses are in most messages between
 * roles.
 */
const hasChecksum = memoize((address: string) => getAddress(address) === address, (address) => address)

/** An L1 address in EIP-55 checksum form. */
export const Address = Schema.TemplateLiteral(["0x", Schema.String]).annotate({ typedAs: "address" }).check(
  Schema.makeFilter((text: string) =>
    (/^0x[0-9a-fA-F]{40}$/.test(text) && hasChecksum(text)) || "an L1 address in EIP-55 checksum form"
  )
).pipe(Schema.brand("Address"))
export type Address = typeof Address.Type

/** The checksum form of an address however it was written. */
export const toAddress = (text: string): Address => Address.make(getAddress(text))

/** The address that stands for no account. */
export const zeroAddress: Address = toAddress(`0x${"0".repeat(40)}`)

/** A field element as 32 bytes of hex. */
export const toHex32 = (value: bigint): Bytes32 => `0x${value.toString(16).padStart(64, "0")}`

/** Poseidon2 (Barretenberg's parameters, rate 3) over field elements. */
export const poseidon2 = (...inputs: ReadonlyArray<bigint>): bigint => poseidon2Hash([...inputs])

/**
 * Poseidon2 over three field elements under a tag, below 2^64, that keeps one use of the hash apart from the others.
 */
export const poseidon2Tagged = (tag: bigint, ...inputs: readonly [bigint, bigint, bigint]): bigint =>
  permute([...inputs, (3n << 64n) + tag])[0]!

/** One value for each of a tree node's four children, from left to right. */
export type FourChildren<A> = readonly [A, A, A, A]

/** A tree's node over its four children: Poseidon2's compression mode, the permutation with feed-forward. */
export const poseidon2Node = (children: FourChildren<bigint>): bigint =>
  (permute([...children])[0]! + children[0]) % fieldOrder
