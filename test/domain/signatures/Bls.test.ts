import { bls12_381 } from "@noble/curves/bls12-381.js"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Result, Schema } from "effect"
import { hash } from "node:crypto"
import { concat, hexToBytes, keccak256, toHex } from "viem"
import type { HexBytes } from "../../../src/domain/Hash.ts"
import { bls, decodeG1, decodeG2, encodeG1, encodeG2 } from "../../../src/domain/signatures/Bls.ts"

const g1Generator = "0x" +
  "0000000000000000000000000000000017f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb" +
  "0000000000000000000000000000000008b3f481e3aaa0f1a09e30ed741d8ae4fcf5e095d5d00af600db18cb2c04b3edd03cc744a2888ae40caa232946c5e7e1"
const g2Generator = "0x" +
  "00000000000000000000000000000000024aa2b2f08f0a91260805272dc51051c6e47ad4fa403b02b4510b647ae3d1770bac0326a805bbefd48056c8c121bdb8" +
  "0000000000000000000000000000000013e02b6052719f607dacd3a088274f65596bd0d09920b61ab5da61bbdc7f5049334cf11213945d57e5ac7d055d042b7e" +
  "000000000000000000000000000000000ce5d527727d6e118cc9cdc6da2e351aadfd9baa8cbdd3a76d429a695160d12c923ac9cc3baca289e193548608b82801" +
  "000000000000000000000000000000000606c4a02ea734cc32acd2b02bc28b99cb3e287e85a763af267492ab572e99ab3f370d275cec1da1aaa9075ff05f79be"

describe("encodings of EIP-2537", () => {
  it("the generators come out as the EIP prints them, and back", () => {
    assert.strictEqual(encodeG1(bls12_381.G1.Point.BASE), g1Generator)
    assert.strictEqual(encodeG2(bls12_381.G2.Point.BASE), g2Generator)
    assert.isTrue(Result.getOrThrow(decodeG1(encodeG1(bls12_381.G1.Point.BASE))).equals(bls12_381.G1.Point.BASE))
    assert.isTrue(Result.getOrThrow(decodeG2(encodeG2(bls12_381.G2.Point.BASE))).equals(bls12_381.G2.Point.BASE))
  })

  it.effect.prop(
    "every point survives the round trip",
    [Schema.BigInt.check(Schema.isBetweenBigInt({ minimum: 1n, maximum: 1n << 250n }))],
    ([k]) =>
      Effect.sync(() => {
        const g1 = bls12_381.G1.Point.BASE.multiply(k)
        const g2 = bls12_381.G2.Point.BASE.multiply(k)
        assert.isTrue(Result.getOrThrow(decodeG1(encodeG1(g1))).equals(g1))
        assert.isTrue(Result.getOrThrow(decodeG2(encodeG2(g2))).equals(g2))
      }),
    { arbitrary: { runs: 10 } }
  )

  it("refuses infinity, points off the curve, points outside the subgroup, unreduced coordinates and other lengths", () => {
    const reason = (result: Result.Result<unknown, { readonly reason: string }>) =>
      Result.isFailure(result) ? result.failure.reason : "ok"
    const fp = (value: bigint) => toHex(value, { size: 64 })
    const { Fp, Fp2 } = bls12_381.fields
    assert.match(reason(decodeG1(`0x${"0".repeat(256)}`)), /infinity/)
    assert.match(reason(decodeG2(`0x${"0".repeat(512)}`)), /infinity/)
    assert.match(reason(decodeG1(concat([fp(1n), fp(1n)]))), /subgroup/)
    assert.match(reason(decodeG1(concat([fp(0n), fp(2n)]))), /subgroup/, "(0, 2) lies on the curve and has order 3")
    const onTwist = Array.from({ length: 50 }, (_, i) => ({ c0: BigInt(i + 1), c1: 0n })).map((x) => {
      const y2 = Fp2.add(Fp2.mul(Fp2.sqr(x), x), { c0: 4n, c1: 4n })
      try {
        return { x, y: Fp2.sqrt(y2) }
      } catch {
        return undefined
      }
    }).find((found) => found !== undefined)!
    assert.match(
      reason(decodeG2(concat([fp(onTwist.x.c0), fp(onTwist.x.c1), fp(onTwist.y.c0), fp(onTwist.y.c1)]))),
      /subgroup/
    )
    const { x, y } = bls12_381.G1.Point.BASE.toAffine()
    assert.match(reason(decodeG1(concat([fp(x + Fp.ORDER), fp(y)]))), /modulus/)
    assert.match(reason(decodeG1(concat([fp(x), fp(Fp.ORDER)]))), /modulus/)
    assert.match(reason(decodeG1(`${g1Generator}00`)), /129 bytes instead of 128/)
    assert.match(reason(decodeG1(`0x01${g1Generator.slice(4)}`)), /modulus/, "the padding is part of the number")
    assert.match(reason(decodeG1(fp(x))), /64 bytes instead of 128/)
    assert.match(reason(decodeG2(g1Generator as HexBytes)), /128 bytes instead of 256/)
    assert.match(reason(decodeG1("0x")), /0 bytes/)
  })
})

it("messages are hashed to the curve as in RFC 9380, appendix J.9.1", () => {
  const domain = "QUUX-V01-CS02-with-BLS12381G1_XMD:SHA-256_SSWU_RO_"
  for (
    const [message, x, y] of [
      [
        "",
        "052926add2207b76ca4fa57a8734416c8dc95e24501772c814278700eed6d1e4e8cf62d9c09db0fac349612b759e79a1",
        "08ba738453bfed09cb546dbb0783dbb3a5f1f566ed67bb6be0e8c67e2e81a4cc68ee29813bb7994998f3eae0c9c6a265"
      ],
      [
        "abc",
        "03567bc5ef9c690c2ab2ecdf6a96ef1c139cc0b2f284dca0a9a7943388a49a3aee664ba5379a7655d3c68900be2f6903",
        "0b9c15f3fe6e5cf4211f346271d7b01c8f3b28be689c8429c85b67af215533311f0b8dfaaa154fa6b88176c229f2885d"
      ],
      [
        "abcdef0123456789",
        "11e0b079dea29a68f0383ee94fed1b940995272407e3bb916bbf268c263ddd57a6a27200a784cbc248e84f357ce82d98",
        "03a87ae2caf14e8ee52e51fa2ed8eefe80f02457004ba4d486d6aa1f517c0889501dc7413753f9599b099ebcbbd2d709"
      ],
      [
        `q128_${"q".repeat(128)}`,
        "15f68eaa693b95ccb85215dc65fa81038d69629f70aeee0d0f677cf22285e7bf58d7cb86eefe8f2e9bc3f8cb84fac488",
        "1807a1d50c29f430b8cafc4f8638dfeeadf51211e1602a5f184443076715f91bb90a48ba1e370edce6ae1062f5e6dd38"
      ],
      [
        `a512_${"a".repeat(512)}`,
        "082aabae8b7dedb0e78aeb619ad3bfd9277a2f77ba7fad20ef6aabdc6c31d19ba5a6d12283553294c1825c4b3ca2dcfe",
        "05b84ae5a942248eea39e1d91030458c40153f3b654ab7872d779ad1e942856a20c438e8d99bc8abfbf74729ce1f7ac8"
      ]
    ] as const
  ) {
    const hashed = bls12_381.shortSignatures.hash(new TextEncoder().encode(message), domain)
    assert.strictEqual(encodeG1(hashed), `0x${"0".repeat(32)}${x}${"0".repeat(32)}${y}`)
  }
})

const [secret, otherSecret] = ["a", "b"].map(bls.deriveSecret)
const [key, otherKey] = [secret, otherSecret].map(bls.derivePublicKey)
const digest = keccak256("0x01")
const failureOf = (result) => result.failure?._tag

it.each([
  ["Checkpoint", "CHECKPOINT"],
  ["Decision", "CHECKPOINT"],
  ["Possession", "POSSESSION"],
  ["Announcement", "ANNOUNCEMENT"],
  ["Terms", "TERMS"]
])("signs a %s under the released tag", (purpose, name) => {
  const { hash, sign } = bls12_381.shortSignatures
  const point = hash(hexToBytes(digest), `LIGNUM-${name}-V1-BLS12381G1_XMD:SHA-256_SSWU_RO_`)
  assert.strictEqual(bls.sign(secret, purpose, digest), encodeG1(sign(point, secret)))
})

it("refuses a malformed signature or key before the pairing", () => {
  for (const signature of [`0x${"0".repeat(256)}`, "0x", `0x${"f".repeat(256)}`]) {
    assert.strictEqual(failureOf(bls.verify([key], "Checkpoint", digest, signature)), "PointMalformed")
  }
  const keys = [encodeG2(bls12_381.G2.Point.ZERO), key]
  const { failure } = bls.verify(keys, "Checkpoint", digest, bls.sign(secret, "Checkpoint", digest))
  assert.strictEqual(failure.point, "validator's key")
})

it("stops a rogue key: the owner of a key made of others' keys cannot show possession", () => {
  const rogue = encodeG2(decodeG2(otherKey).success.subtract(decodeG2(key).success))
  const alone = bls.sign(otherSecret, "Checkpoint", digest)
  assert.isUndefined(failureOf(bls.verify([key, rogue], "Checkpoint", digest, alone)), "it works without that check")
  const possession = bls.sign(otherSecret, "Possession", keccak256(rogue))
  assert.strictEqual(failureOf(bls.verify([rogue], "Possession", keccak256(rogue), possession)), "SignatureInvalid")
})

it("names the malformed point in its refusal", () => {
  const failures = [
    decodeG1("0x"),
    decodeG2("0x"),
    bls.verify([key], "Checkpoint", digest, "0x"),
    bls.join([{ seats: [0], signature: "0x00" }])
  ]
  assert.deepStrictEqual(failures.map(({ failure }) => failure.message), [
    "the G1 point is not a usable point: 0 bytes instead of 128",
    "the G2 point is not a usable point: 0 bytes instead of 256",
    "the signature is not a usable point: 0 bytes instead of 128",
    "the signature is not a usable point: 1 bytes instead of 128"
  ])
})

it("refuses a signature of no keys, and of keys that cancel each other", () => {
  for (const keys of [[], [key, encodeG2(decodeG2(key).success.negate())]]) {
    assert.strictEqual(failureOf(bls.verify(keys, "Checkpoint", digest, g1Generator)), "SignatureInvalid")
  }
})

it("derives a text's secret as released versions do", () => {
  const wide = ["\x00", "\x01"].map((prefix) => hash("sha256", `${prefix}lignum.validator.v1/a`)).join("")
  const scalar = BigInt(`0x${wide.slice(0, 96)}`) % (bls12_381.fields.Fr.ORDER - 1n) + 1n
  assert.strictEqual(toHex(secret), toHex(scalar, { size: 32 }))
})
