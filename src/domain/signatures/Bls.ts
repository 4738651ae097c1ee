/**
 * The signature scheme of rollups from before version 0.13.0: BLS12-381 aggregates with keys in G2 and signatures in G1.
 *
 * Points cross every boundary in the encoding of EIP-2537, so that bytes checked here are the bytes that L1 checks.
 */
import { bls12_381 } from "@noble/curves/bls12-381.js"
import { Result } from "effect"
import { concat, hexToBytes, sha256, sliceHex, stringToHex } from "viem/utils"
import type { Bytes32, HexBytes } from "../Hash.ts"
import { memoize } from "../Memoize.ts"
import { PointMalformed, type Purpose, SignatureInvalid, type SignatureScheme } from "./SignatureScheme.ts"

const { shortSignatures } = bls12_381
const G1 = bls12_381.G1.Point
const G2 = bls12_381.G2.Point
const fieldModulus = bls12_381.fields.Fp.ORDER

/** A point of G1: a signature. */
export type G1Point = ReturnType<typeof G1.fromAffine>
/** A point of G2: a public key. */
export type G2Point = ReturnType<typeof G2.fromAffine>

/** RFC 9380 domain separation tags. Checkpoints and decisions share one, and differ by the tag within their digest. */
const tags: Record<Purpose, string> = {
  Checkpoint: "LIGNUM-CHECKPOINT-V1-BLS12381G1_XMD:SHA-256_SSWU_RO_",
  Decision: "LIGNUM-CHECKPOINT-V1-BLS12381G1_XMD:SHA-256_SSWU_RO_",
  Possession: "LIGNUM-POSSESSION-V1-BLS12381G1_XMD:SHA-256_SSWU_RO_",
  Announcement: "LIGNUM-ANNOUNCEMENT-V1-BLS12381G1_XMD:SHA-256_SSWU_RO_",
  Terms: "LIGNUM-TERMS-V1-BLS12381G1_XMD:SHA-256_SSWU_RO_"
}

/** Encodes a base field element as 64 big-endian bytes, as EIP-2537 requires. */
const encodeFp = (value: bigint): HexBytes => `0x${value.toString(16).padStart(128, "0")}`

/** A G1 point in EIP-2537 encoding, 128 bytes: x, y. */
export const encodeG1 = (point: G1Point): HexBytes => {
  const { x, y } = point.toAffine()
  return concat([encodeFp(x), encodeFp(y)])
}

/** A G2 point in EIP-2537 encoding, 256 bytes: x.c0, x.c1, y.c0, y.c1. */
export const encodeG2 = (point: G2Point): HexBytes => {
  const { x, y } = point.toAffine()
  return concat([encodeFp(x.c0), encodeFp(x.c1), encodeFp(y.c0), encodeFp(y.c1)])
}

/**
 * Splits an EIP-2537 point into `count` field elements. Fails for a wrong length, a coordinate not below the modulus,
 * or the point at infinity.
 */
const decodeFields = (
  hex: HexBytes,
  count: number,
  point: string
): Result.Result<ReadonlyArray<bigint>, PointMalformed> => {
  if (hex.length !== 2 + 128 * count) {
    return Result.fail(new PointMalformed({ point, reason: `${(hex.length - 2) / 2} bytes instead of ${64 * count}` }))
  }
  const fields = Array.from({ length: count }, (_, i) => BigInt(sliceHex(hex, 64 * i, 64 * (i + 1))))
  if (fields.some((field) => field >= fieldModulus)) {
    return Result.fail(new PointMalformed({ point, reason: "a coordinate is not below the field's modulus" }))
  }
  return fields.every((field) => field === 0n)
    ? Result.fail(new PointMalformed({ point, reason: "it is the point at infinity" }))
    : Result.succeed(fields)
}

/**
 * Returns the decoded point if it is on the curve and in the prime-order subgroup, and otherwise fails with
 * `PointMalformed`.
 */
const validated = <P extends { readonly assertValidity: () => void }>(decoded: P, point: string) =>
  Result.try({
    try: () => {
      decoded.assertValidity()
      return decoded
    },
    catch: () => new PointMalformed({ point, reason: "it is not in the prime-order subgroup of the curve" })
  })

/** A G1 point from its EIP-2537 encoding; refuses infinity, points off the curve and points outside the subgroup. */
export const decodeG1 = (hex: HexBytes, point = "G1 point"): Result.Result<G1Point, PointMalformed> =>
  Result.flatMap(decodeFields(hex, 2, point), ([x, y]) => validated(G1.fromAffine({ x: x!, y: y! }), point))

/** A G2 point from its EIP-2537 encoding; refuses infinity, points off the curve and points outside the subgroup. */
export const decodeG2 = (hex: HexBytes, point = "G2 point"): Result.Result<G2Point, PointMalformed> =>
  Result.flatMap(
    decodeFields(hex, 4, point),
    ([x0, x1, y0, y1]) => validated(G2.fromAffine({ x: { c0: x0!, c1: x1! }, y: { c0: y0!, c1: y1! } }), point)
  )

/** Decodes a validator's key, with a cache, because the subgroup check costs more than a signature. */
const decodeKey = memoize((key: HexBytes) => decodeG2(key, "validator's key"), (key) => key, 256)

const hashToG1 = (purpose: Purpose, digest: Bytes32): G1Point => shortSignatures.hash(hexToBytes(digest), tags[purpose])

export const bls: SignatureScheme = {
  randomSecret: () => bls12_381.utils.randomSecretKey(),
  deriveSecret: (text) => {
    const seed = stringToHex(`lignum.validator.v1/${text}`)
    const wide = hexToBytes(concat([sha256(concat(["0x00", seed])), sha256(concat(["0x01", seed]))]))
    return bls12_381.utils.randomSecretKey(wide.subarray(0, 48))
  },
  derivePublicKey: (secret) => encodeG2(shortSignatures.getPublicKey(secret)),
  sign: (secret, purpose, digest) => encodeG1(shortSignatures.sign(hashToG1(purpose, digest), secret)),
  join: (parts) =>
    Result.map(
      Result.all(parts.map(({ signature }) => decodeG1(signature, "signature"))),
      (points) => encodeG1(points.reduce((sum, point) => sum.add(point), G1.ZERO))
    ),
  verify: (keys, purpose, digest, signature) =>
    Result.gen(function*() {
      const point = yield* decodeG1(signature, "signature")
      const key = (yield* Result.all(keys.map((each) => decodeKey(each)))).reduce((sum, each) => sum.add(each), G2.ZERO)
      const isValid = !key.is0() && shortSignatures.verify(point, hashToG1(purpose, digest), key)
      if (!isValid) return yield* Result.fail(new SignatureInvalid())
    })
}
