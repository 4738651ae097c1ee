import { secp256k1 as curve } from "@noble/curves/secp256k1.js"
import { Result } from "effect"
import { hash } from "node:crypto"
import { concat, hashTypedData, hexToBytes, keccak256, pad, slice, toHex } from "viem"
import { privateKeyToAccount, publicKeyToAddress } from "viem/accounts"
import { expect, it } from "vitest"
import { secp256k1 } from "../../../src/domain/signatures/Secp256k1.ts"

const order = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n
const purposes = ["Checkpoint", "Decision", "Possession", "Announcement", "Terms"]
const digest = keccak256("0x01")
const secrets = ["a", "b", "c"].map(secp256k1.deriveSecret)
const keys = secrets.slice(0, 2).map(secp256k1.derivePublicKey)
const [a, b, stranger] = secrets.map((secret) => secp256k1.sign(secret, "Checkpoint", digest))

it.each(purposes)("CP-2: signs a %s as an ordinary signer of EIP-712 data does, and as no other type", async (type) => {
  const account = privateKeyToAccount(toHex(secrets[0]))
  const signature = await account.signTypedData({
    domain: { name: "lignum", version: "1" },
    types: { [type]: [{ name: "digest", type: "bytes32" }] },
    primaryType: type,
    message: { digest }
  })
  expect([keys[0], secp256k1.sign(secrets[0], type, digest)]).toEqual([account.address.toLowerCase(), signature])
  expect(purposes.filter((each) => Result.isSuccess(secp256k1.verify([keys[0]], each, digest, signature)))).toEqual([
    type
  ])
})

const r = slice(b, 0, 32)
const s = slice(b, 32, 64)
const v = Number(slice(b, 64))

it.each([
  ["both signatures", true, [a, b]],
  ["another order", false, [b, a]],
  ["one signature twice", false, [a, a]],
  ["a stranger's signature", false, [a, stranger]],
  ["a stranger's signature first", false, [stranger, b]],
  ["the other v", false, [a, r, s, toHex(55 - v)]],
  ["one signature too few", false, [a]],
  ["one signature too many", false, [a, b, stranger]],
  ["a further byte", false, [a, b, "0x00"]],
  ["zeros", false, [a, pad("0x", { size: 65 })]],
  ["v as 0 or 1", false, [a, r, s, toHex(v - 27, { size: 1 })]],
  ["the high s", false, [a, r, toHex(order - BigInt(s), { size: 32 }), toHex(55 - v)]],
  ["an r beyond the order", false, [a, toHex(order), s, toHex(v)]]
])("CP-2: with %s, a certificate's validity is %s", (_, isValid, parts) => {
  expect(Result.isSuccess(secp256k1.verify(keys, "Checkpoint", digest, concat(parts)))).toBe(isValid)
})

it("CP-2: nothing is signed by no one, or by the zero address", () => {
  expect(Result.isFailure(secp256k1.verify([], "Checkpoint", digest, "0x"))).toBe(true)
  const [key, signature] = [20, 65].map((size) => pad("0x", { size }))
  expect(Result.isFailure(secp256k1.verify([key], "Checkpoint", digest, signature))).toBe(true)
})

it.each([[27, true], [28, true], [29, false], [30, false]])(
  "CP-2: with v = %i, a signature's validity for the key that it recovers is %s, as on L1",
  (v, isValid) => {
    const typed = hashTypedData({
      domain: { name: "lignum", version: "1" },
      types: { Checkpoint: [{ name: "digest", type: "bytes32" }] },
      primaryType: "Checkpoint",
      message: { digest }
    })
    // Both 2 and 2 plus the order are the x of a point, so all four recovery ids yield a key.
    const point = new curve.Signature(2n, 1n, v - 27).recoverPublicKey(hexToBytes(typed))
    const key = publicKeyToAddress(toHex(point.toBytes(false))).toLowerCase()
    const signature = concat([pad("0x02"), pad("0x01"), toHex(v)])
    expect(Result.isSuccess(secp256k1.verify([key], "Checkpoint", digest, signature))).toBe(isValid)
  }
)

it("derives a text's secret as released versions do", () => {
  expect(toHex(secrets[0])).toBe(`0x${hash("sha256", "lignum.validator.secp256k1.v1/a")}`)
})

it("CP-2: joins signatures in the numeric order of their seats, and refuses a part of another length", () => {
  const parts = [{ seats: [2, 10], signature: concat([a, stranger]) }, { seats: [9], signature: b }]
  expect(secp256k1.join(parts).success).toBe(concat([a, b, stranger]))
  expect(secp256k1.join([]).success).toBe("0x")
  expect(secp256k1.join([{ seats: [0, 1], signature: a }]).failure).toMatchObject({
    _tag: "SignatureInvalid",
    message: "the signature does not verify: check chain id, registry address, epoch and signer bitmap"
  })
})
