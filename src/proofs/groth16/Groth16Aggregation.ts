/**
 * Aggregates Groth16 proofs for the verifier contract: A and B of every proof, and one sum of all C for each circuit
 * (ST-3).
 *
 * The sum has random coefficients, a hash over everything else. `Groth16BatchVerifier.sol` works them out again, and
 * says why nothing but the C of valid proofs adds up.
 */
import { bn254 } from "@noble/curves/bn254.js"
import { concat, encodeAbiParameters, keccak256, size, slice } from "viem/utils"
import { sumOf } from "../../domain/Amount.ts"
import { type Address, type Bytes32, type HexBytes, toHex32 } from "../../domain/Hash.ts"
import { type AncestryProof, leavesAbi, type Proof, type Statement } from "../../domain/Proof.ts"
import { proofLength } from "./Groth16Encoding.ts"

/** Bytes of A and B, with which the encoding of a proof begins. */
const pairLength = 192

/** One proof, taken apart. */
interface Parts {
  /** A and B. */
  readonly pair: HexBytes
  readonly c: HexBytes
}

/** Splits a bundle into its 256-byte proofs, and each proof into its A and B, and its C. */
const partsOf = (bytes: HexBytes): ReadonlyArray<Parts> =>
  Array.from({ length: size(bytes) / proofLength }, (_, i) => {
    const start = proofLength * i
    return { pair: slice(bytes, start, start + pairLength), c: slice(bytes, start + pairLength, start + proofLength) }
  })

const seedAbi = [
  { type: "bytes32" },
  { type: "address" },
  { type: "bytes32" },
  leavesAbi,
  { type: "bytes32[]" },
  { type: "bytes" }
] as const

/**
 * Returns the seed of the random coefficients: a hash of everything but C, namely the keys, the paid account, the
 * public inputs, A and B.
 */
const seedOf = (
  verifyingKeysHash: Bytes32,
  submitter: Address,
  { from, leaves }: Statement,
  ancestry: AncestryProof | undefined,
  pairs: HexBytes
): Bytes32 =>
  keccak256(encodeAbiParameters(
    seedAbi,
    [
      verifyingKeysHash,
      submitter,
      from.hash,
      leaves,
      ancestry === undefined ? [] : [...ancestry.via, ancestry.checkpointBlock],
      pairs
    ]
  ))

/** The coefficient of a proof by its place, except the first: 128 bits of a hash, plus one. */
const coefficientOf = (seed: Bytes32, index: number): bigint => {
  const digest = BigInt(
    keccak256(encodeAbiParameters([{ type: "bytes32" }, { type: "uint256" }], [seed, BigInt(index >> 1)]))
  )
  return (index % 2 === 0 ? digest >> 128n : BigInt.asUintN(128, digest)) + 1n
}

/** The coefficients of the blocks' proofs: they sum to one. */
const blockCoefficients = (seed: Bytes32, count: number): ReadonlyArray<bigint> => {
  const rest = Array.from({ length: count - 1 }, (_, i) => coefficientOf(seed, i + 1))
  return [bn254.fields.Fr.create(1n - sumOf(rest)), ...rest]
}

/** The sum of C, each times its coefficient, as x and y. */
const combine = (proofs: ReadonlyArray<Parts>, coefficients: ReadonlyArray<bigint>): HexBytes => {
  const { Point } = bn254.G1
  const sum = proofs.reduce(
    (sum, { c }, i) =>
      sum.add(
        Point.fromAffine({ x: BigInt(slice(c, 0, 32)), y: BigInt(slice(c, 32)) }).multiplyUnsafe(coefficients[i]!)
      ),
    Point.ZERO
  )
  const { x, y } = sum.toAffine()
  return concat([toHex32(x), toHex32(y)])
}

/**
 * Encodes the `proof` of a state update: A and B (192 bytes) of each block's proof, then of each ancestry link's, then
 * the weighted sum of the blocks' C, then the sum of the links' C if there are links. The caller must have verified
 * `proof` and `ancestry`.
 */
export const aggregate = (
  verifyingKeysHash: Bytes32,
  submitter: Address,
  proof: Proof,
  ancestry: AncestryProof | undefined
): HexBytes => {
  const blocks = partsOf(proof.bytes)
  const links = ancestry === undefined ? [] : partsOf(ancestry.bytes)
  const pairs = concat([...blocks, ...links].map(({ pair }) => pair))
  const seed = seedOf(verifyingKeysHash, submitter, proof.statement, ancestry, pairs)
  return concat([
    pairs,
    combine(blocks, blockCoefficients(seed, blocks.length)),
    ...(links.length === 0 ? [] : [combine(links, links.map((_, i) => coefficientOf(seed, blocks.length + i)))])
  ])
}
