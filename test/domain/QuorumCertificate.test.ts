import { assert, describe, it } from "@effect/vitest"
import { Result, Schema } from "effect"
import { globSync, readFileSync } from "node:fs"
import { concat, keccak256, stringToHex, toHex } from "viem"
import { BlockNumber } from "../../src/domain/Amount.ts"
import { Checkpoint, checkpointDigest, QuorumCertificate } from "../../src/domain/Checkpoint.ts"
import { BlockHash, CheckpointId, StateRoot, toAddress, toHex32 } from "../../src/domain/Hash.ts"
import {
  addSignature,
  certificateOfSeat,
  certifyDigest,
  deriveValidatorKeyPair,
  explainUnfitKey,
  findSigners,
  fitKeyPair,
  handOverDigest,
  joinCertificates,
  newValidatorKeyPair,
  provePossession,
  quorumOf,
  signDigest,
  signerIndices,
  successorDigest,
  switchOffDigest,
  ValidatorKey,
  validatorKeyPairFrom,
  ValidatorSet,
  verifyCertificate,
  verifyPossession,
  verifyQuorum,
  verifySignature,
  verifySum
} from "../../src/domain/QuorumCertificate.ts"

const domain = { chainId: 31337n, registry: toAddress("0x00000000000000000000000000000000000000aa"), epoch: 0n }
const checkpoint = new Checkpoint({
  parent: CheckpointId.make(`0x${"0".repeat(64)}`),
  number: BlockNumber.make(2),
  blockHash: BlockHash.make(toHex32(7n)),
  stateRoot: StateRoot.make(toHex32(8n)),
  totalProverFees: 9n,
  totalProverGas: 10n
})
const digest = checkpointDigest(domain, checkpoint.id)
const tagOf = (result: Result.Result<unknown, { readonly _tag: string }>) =>
  Result.isFailure(result) ? result.failure._tag : "ok"

describe("the digests of decisions have the registry's layout", () => {
  const hashWords = (...words) => keccak256(concat(words.map((word) => toHex(BigInt(word), { size: 32 }))))
  const later = { ...domain, epoch: 5n }
  const digestOf = (tag, what) => hashWords(keccak256(stringToHex(tag)), 31337, 0xaa, 5, what, 900)
  const [one, other] = ["11", "22"].map((byte) => `0x${byte.repeat(20)}`)

  it("CP-3: a hand-over covers the new keys in their order", () => {
    const expected = digestOf("lignum.handover.v2", keccak256(concat([other, one])))
    assert.strictEqual(handOverDigest(later, [other, one], 900n), expected)
  })

  it("ST-10: a successor's naming covers its address and the number of earlier decisions", () => {
    assert.strictEqual(successorDigest(later, one, 3n, 900n), digestOf("lignum.successor.v1", hashWords(one, 3)))
  })

  it("ST-11: a switch-off covers the contract and the proof system", () => {
    assert.strictEqual(switchOffDigest(later, one, 2, 900n), digestOf("lignum.switchoff.v1", hashWords(one, 2)))
  })
})

describe("validators' keys", () => {
  const [address, point] = [40, 512].map((digits) => `0x${"a".repeat(digits)}`)
  const refusalOf = (publicKeys) =>
    Schema.decodeUnknownResult(ValidatorSet)({ epoch: "0", publicKeys }).failure?.message

  it("are 20 or 256 bytes in lower case", () => {
    const others = [39, 41, 511, 513].map((digits) => `0x${"a".repeat(digits)}`)
    others.push(`0x${address}`, address.replace("a", "A"), point.replace("a", "A"), address.replace("a", "g"))
    assert.deepStrictEqual([address, point, ...others].filter(Schema.is(ValidatorKey)), [address, point])
  })

  it("are refused in a set with the reason", () => {
    assert.include(refusalOf(["0x00"]), "0x and 40 lower-case hexadecimal digits, or 512 for a BLS key")
    assert.include(refusalOf([address, address]), "public keys without duplicates")
    assert.include(refusalOf([address, point]), "public keys of one signature scheme")
  })

  it("fit only a set of their scheme", () => {
    const set = new ValidatorSet({ epoch: 0n, publicKeys: [address] })
    assert.isUndefined(explainUnfitKey(set, address))
    assert.strictEqual(
      explainUnfitKey(set, point),
      "is a BLS12-381 key, and this rollup's validators sign with secp256k1"
    )
  })

  it("are new each time, and of secp256k1 unless another scheme is named", () => {
    const pairs = [undefined, undefined, "BLS12-381", "BLS12-381"].map((scheme) => newValidatorKeyPair(scheme))
    assert.deepStrictEqual(pairs.map(({ publicKey }) => publicKey.length), [42, 42, 514, 514])
    assert.strictEqual(new Set(pairs.map(({ publicKey }) => publicKey)).size, 4)
    assert.strictEqual(fitKeyPair({ scheme: "BLS12-381" }, pairs[0]), pairs[0], "a random pair has no other scheme")
  })
})

describe("CP-2: certificates of a set of three", () => {
  const pairs = [0, 1, 2].map((i) => validatorKeyPairFrom(`three/${i}`))
  const set = new ValidatorSet({ epoch: 0n, publicKeys: pairs.map(({ publicKey }) => publicKey) })
  const certify = (...seats) => certifyDigest(digest, new Map(seats.map((seat) => [seat, pairs[seat].secretKey])))
  const otherDigest = keccak256("0x01")

  it("need all three, because two thirds are no quorum", () => {
    assert.strictEqual(verifyQuorum(set, digest, certify(0, 1)).failure.message, "2 validators signed, 3 are needed")
    assert.strictEqual(tagOf(verifyQuorum(set, digest, certify(0, 1, 2))), "ok")
  })

  it("are refused with the bitmap or the epochs that do not fit", () => {
    const beyond = certificateOfSeat(4, certify(0).signature)
    assert.strictEqual(
      verifyQuorum(set, digest, beyond).failure.message,
      "signer bitmap 0x10 names validators beyond the 3 of the set"
    )
    assert.strictEqual(
      verifyCertificate(set, { ...domain, epoch: 7n }, checkpoint, beyond).failure.message,
      "the validator set is that of epoch 0, the certificate's domain is epoch 7"
    )
  })

  it("are a valid sum from one signer on", () => {
    assert.deepStrictEqual(certify(), new QuorumCertificate({ signature: "0x", signers: 0n }))
    const sums = [certify(2), certify(), certificateOfSeat(1, certify(2).signature)]
    assert.deepStrictEqual(sums.map((sum) => verifySum(set, digest, sum)), [true, false, false])
  })

  it("take a further signature only if they verify, and only once", () => {
    const add = (certificate, seat, over = digest) => addSignature(set, over, certificate, seat, pairs[seat].secretKey)
    const first = certify(2)
    assert.deepStrictEqual(add(first, 0).success, certify(0, 2))
    assert.strictEqual(add(first, 2).success, first)
    assert.deepStrictEqual(
      [add(first, 0, otherDigest), add(first, 2, otherDigest), add(certify(), 0)].map(tagOf),
      ["SignatureInvalid", "SignatureInvalid", "QuorumNotReached"]
    )
  })

  it("do not verify from the cache for another key, digest, signature or purpose", () => {
    const valid = [[set.publicKeys[0]], digest, certify(0).signature, "Checkpoint"]
    assert.strictEqual(tagOf(verifySignature(...valid)), "ok")
    for (const [i, other] of [[set.publicKeys[1]], otherDigest, certify(1).signature, "Decision"].entries()) {
      assert.strictEqual(tagOf(verifySignature(...valid.with(i, other))), "SignatureInvalid")
    }
  })
})

describe.each(["secp256k1", "BLS12-381"])("CP-2: quorum certificates of %s", (scheme) => {
  const pairs = [0, 1, 2, 3].map((i) => deriveValidatorKeyPair(`test/${i}`, scheme))
  const keys = pairs.map((pair) => pair.publicKey)
  const set = new ValidatorSet({ epoch: 0n, publicKeys: keys })
  const certify = (over, ...indices) => certifyDigest(over, new Map(indices.map((i) => [i, pairs[i].secretKey])))
  const certificate = certify(digest, 0, 2, 3)

  it("a certificate of more than two thirds verifies, by three of four and by all", () => {
    assert.strictEqual(tagOf(verifyCertificate(set, domain, checkpoint, certificate)), "ok")
    assert.strictEqual(tagOf(verifyCertificate(set, domain, checkpoint, certify(digest, 0, 1, 2, 3))), "ok")
    assert.deepStrictEqual(signerIndices(certificate.signers), [0, 2, 3])
  })

  it.prop("the quorum is the least number above two thirds", [
    Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 256 }))
  ], ([n]) => {
    assert.isTrue(quorumOf(n) * 3 > n * 2 && (quorumOf(n) - 1) * 3 <= n * 2 && quorumOf(n) <= n)
  })

  it("finds the seats of pairs from a text and of pairs with bare bytes, but not of a wrong secret", () => {
    const bare = (key, secret) => ({ publicKey: keys[key], secretKey: pairs[secret].secretKey.bytes })
    const given = [validatorKeyPairFrom("test/3"), bare(0, 0), bare(1, 2), validatorKeyPairFrom("a stranger")]
    const signers = findSigners(set, [...given, { publicKey: keys[2], secretKey: new Uint8Array(3) }])
    assert.deepStrictEqual(certifyDigest(digest, signers), certify(digest, 0, 3))
  })

  it("two of four are no quorum", () => {
    const result = verifyCertificate(set, domain, checkpoint, certify(digest, 0, 1))
    assert.isTrue(Result.isFailure(result) && result.failure._tag === "QuorumNotReached")
    assert.deepInclude(Result.isFailure(result) ? result.failure : {}, { signers: 2, needed: 3 })
  })

  it("a bit beyond the set is refused, however many others signed", () => {
    const signers = certificate.signers | (1n << 4n)
    assert.strictEqual(
      tagOf(verifyCertificate(set, domain, checkpoint, new QuorumCertificate({ ...certificate, signers }))),
      "UnknownSigner"
    )
    assert.strictEqual(
      tagOf(verifyQuorum(set, digest, new QuorumCertificate({ ...certificate, signers: -1n }))),
      "UnknownSigner"
    )
  })

  it("claiming a validator that did not sign is refused", () => {
    const claimed = new QuorumCertificate({ ...certificate, signers: 0b0111n })
    assert.strictEqual(tagOf(verifyCertificate(set, domain, checkpoint, claimed)), "SignatureInvalid")
  })

  it("the digest is separated by chain, registry, epoch and every field of the checkpoint", () => {
    const other = toAddress("0x00000000000000000000000000000000000000bb")
    for (const changed of [{ ...domain, chainId: 1n }, { ...domain, registry: other }]) {
      assert.strictEqual(tagOf(verifyCertificate(set, changed, checkpoint, certificate)), "SignatureInvalid")
    }
    const next = new ValidatorSet({ epoch: 1n, publicKeys: keys })
    assert.strictEqual(
      tagOf(verifyCertificate(next, { ...domain, epoch: 1n }, checkpoint, certificate)),
      "SignatureInvalid"
    )
    assert.strictEqual(tagOf(verifyCertificate(next, domain, checkpoint, certificate)), "EpochMismatch")
    for (const changed of [
      { parent: CheckpointId.make(toHex32(1n)) },
      { number: BlockNumber.make(3) },
      { blockHash: BlockHash.make(toHex32(9n)) },
      { stateRoot: StateRoot.make(toHex32(9n)) },
      { totalProverFees: 10n },
      { totalProverGas: 9n }
    ]) {
      const forged = new Checkpoint({ ...checkpoint, ...changed })
      assert.strictEqual(tagOf(verifyCertificate(set, domain, forged, certificate)), "SignatureInvalid")
    }
  })

  it("joining is order-free and refuses malformed parts", () => {
    const parts = [certify(digest, 3, 0), certify(digest, 2), certify(digest, 1)]
    assert.deepStrictEqual(joinCertificates({ scheme }, parts).success, certify(digest, 0, 1, 2, 3))
    assert.deepStrictEqual(
      addSignature(set, digest, certificate, 1, pairs[1].secretKey).success,
      certify(digest, 0, 1, 2, 3)
    )
    assert.isTrue(Result.isFailure(joinCertificates({ scheme }, [certificate, certificateOfSeat(1, "0x00")])))
  })

  it("a set names each validator once and has 1 to 64 of them", () => {
    const decode = Schema.decodeUnknownResult(ValidatorSet)
    assert.isTrue(Result.isSuccess(decode({ epoch: "0", publicKeys: keys })))
    assert.isTrue(Result.isFailure(decode({ epoch: "0", publicKeys: [keys[0], keys[0]] })))
    assert.isTrue(Result.isFailure(decode({ epoch: "0", publicKeys: [] })))
    const many = Array.from({ length: 65 }, (_, i) => validatorKeyPairFrom(`validator ${i}`).publicKey)
    assert.isTrue(Result.isSuccess(decode({ epoch: "0", publicKeys: many.slice(0, 64) })))
    assert.isTrue(Result.isFailure(decode({ epoch: "0", publicKeys: many })))
    assert.isTrue(Result.isFailure(decode({ epoch: "0", publicKeys: ["0x00"] })))
  })

  it("a proof of possession verifies for its own key only", () => {
    const a = pairs[0]!
    const b = pairs[1]!
    assert.strictEqual(tagOf(verifyPossession(a.publicKey, provePossession(a))), "ok")
    assert.strictEqual(tagOf(verifyPossession(b.publicKey, provePossession(a))), "SignatureInvalid")
  })

  it("a checkpoint's signature is no proof of possession", () => {
    const pair = pairs[0]!
    assert.strictEqual(
      tagOf(verifyPossession(pair.publicKey, signDigest(pair.secretKey, keccak256(pair.publicKey)))),
      "SignatureInvalid"
    )
  })

  it("CP-3: a hand-over is certified by the set in force over the new keys", () => {
    const next = [validatorKeyPairFrom("next").publicKey]
    const over = handOverDigest(domain, next, 9n)
    const approved = certifyDigest(over, new Map(pairs.map(({ secretKey }, seat) => [seat, secretKey])), "Decision")
    assert.strictEqual(tagOf(verifyQuorum(set, over, approved, "Decision")), "ok")
    assert.strictEqual(
      tagOf(verifyQuorum(set, handOverDigest(domain, keys, 9n), approved, "Decision")),
      "SignatureInvalid"
    )
    assert.notStrictEqual(over, handOverDigest({ ...domain, epoch: 1n }, next, 9n))
    assert.notStrictEqual(over, handOverDigest(domain, next, 10n))
    assert.notStrictEqual(over, keccak256(stringToHex("lignum.handover.v1")))
  })
})

it("a text gives each scheme its own secret, and a set has one scheme", () => {
  const pair = validatorKeyPairFrom("a")
  const old = pair.deriveFor("BLS12-381")
  assert.deepStrictEqual([pair.secretKey.scheme, old.secretKey.scheme], ["secp256k1", "BLS12-381"])
  assert.notDeepEqual(pair.secretKey.bytes, old.secretKey.bytes)
  assert.isFalse(Schema.is(ValidatorSet.fields.publicKeys)([pair.publicKey, old.publicKey]))
})

it("only the code that makes keys, or deploys, prices and checks a registry, asks for the signature scheme", () => {
  const asks = /\bschemeOf\(|\bSchemeName\b|\bderiveFor\b|(set|[vV]alidators)\.scheme\b|scheme \} = .*validators/
  const cwd = `${import.meta.dirname}/../../src`
  const files = globSync("**/*.ts", { cwd }).filter((file) => asks.test(readFileSync(`${cwd}/${file}`, "utf8")))
  assert.sameMembers(files, [
    "chains/l1/contracts/DeploymentCheck.ts",
    "cli/validator/findScheme.ts",
    "domain/QuorumCertificate.ts",
    "domain/signatures/SignatureScheme.ts",
    "rollup/config/Vintage.ts",
    "rollup/ValidatorKeyFile.ts",
    "rollup/creation/Deploy.ts"
  ])
})
