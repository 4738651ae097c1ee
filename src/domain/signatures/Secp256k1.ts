/**
 * The registry's built-in signature scheme (CP-2). A key is an address, and a validator signs EIP-712 data. A
 * certificate has each signer's r, s and v, in the order of the set. It accepts exactly what `Secp256k1.sol` accepts.
 */
import { secp256k1 as curve } from "@noble/curves/secp256k1.js"
import { Result } from "effect"
import { bytesToHex, concat, hashTypedData, hexToBytes, keccak256, sha256, sliceHex, stringToHex } from "viem/utils"
import type { Bytes32, HexBytes } from "../Hash.ts"
import { memoize } from "../Memoize.ts"
import { type Purpose, SignatureInvalid, type SignatureScheme } from "./SignatureScheme.ts"

const signatureBytes = 65

/** Ethereum's v is this plus the recovery bit. */
const vOffset = 27

/** Returns the EIP-712 hash of a digest. The digest binds the chain and the registry, so the domain does not. */
const typedHash = (purpose: Purpose, digest: Bytes32): Bytes32 =>
  hashTypedData({
    domain: { name: "lignum", version: "1" },
    types: { [purpose]: [{ name: "digest", type: "bytes32" }] },
    primaryType: purpose,
    message: { digest }
  })

/** Returns the lower-case address of an uncompressed point. */
const toAddress = (point: Uint8Array): HexBytes => sliceHex(keccak256(point.subarray(1)), 12)

/** Recovers the signer's address. Throws unless r and s are in range, s is low (EIP-2), and v is Ethereum's. */
const recoverSigner = (hash: Bytes32, signature: HexBytes): HexBytes => {
  const bytes = hexToBytes(signature)
  const bit = bytes.at(-1)! - vOffset
  const parsed = curve.Signature.fromBytes(bytes.subarray(0, -1))
  if (parsed.hasHighS() || (bit !== 0 && bit !== 1)) throw new RangeError("the signature is not canonical")
  return toAddress(parsed.addRecoveryBit(bit).recoverPublicKey(hexToBytes(hash)).toBytes(false))
}

/**
 * Whether a key has signed a hash, with a cache. A recovery takes milliseconds, and a poster meets each signature alone
 * and in several certificates.
 */
const isSignedBy = memoize(
  (key: HexBytes, hash: Bytes32, signature: HexBytes): boolean =>
    Result.getOrUndefined(Result.try(() => recoverSigner(hash, signature))) === key,
  (...parts) => parts.join()
)

/** Splits a certificate's signature into those of its signers. Fails if it has another length. */
const split = (signature: HexBytes, signers: number): Result.Result<ReadonlyArray<HexBytes>, SignatureInvalid> =>
  signature.length === 2 + 2 * signatureBytes * signers
    ? Result.succeed(
      Array.from({ length: signers }, (_, i) => sliceHex(signature, i * signatureBytes, (i + 1) * signatureBytes))
    )
    : Result.fail(new SignatureInvalid())

export const secp256k1: SignatureScheme = {
  randomSecret: () => curve.utils.randomSecretKey(),
  deriveSecret: (text) => sha256(stringToHex(`lignum.validator.secp256k1.v1/${text}`), "bytes"),
  derivePublicKey: (secret) => toAddress(curve.getPublicKey(secret, false)),
  sign: (secret, purpose, digest) => {
    const bytes = curve.sign(hexToBytes(typedHash(purpose, digest)), secret, { prehash: false, format: "recovered" })
    return bytesToHex(Uint8Array.of(...bytes.subarray(1), bytes[0]! + vOffset))
  },
  join: (parts) =>
    Result.gen(function*() {
      const bySeat: Array<readonly [seat: number, signature: HexBytes]> = []
      for (const { seats, signature } of parts) {
        bySeat.push(...(yield* split(signature, seats.length)).map((each, i) => [seats[i]!, each] as const))
      }
      return concat(["0x", ...bySeat.sort(([one], [other]) => one - other).map(([, signature]) => signature)])
    }),
  verify: (keys, purpose, digest, signature) =>
    Result.flatMap(split(signature, keys.length), (signatures) => {
      const hash = typedHash(purpose, digest)
      const isValid = keys.length > 0 && keys.every((key, i) => isSignedBy(key, hash, signatures[i]!))
      return isValid ? Result.void : Result.fail(new SignatureInvalid())
    })
}
