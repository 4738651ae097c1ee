import { Result } from "effect"
import { concat, keccak256, pad, slice, toHex } from "viem"
import { privateKeyToAccount } from "viem/accounts"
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
