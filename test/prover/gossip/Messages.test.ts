import { assert, describe, it } from "@effect/vitest"
import { Redacted, Result } from "effect"
import { pad, recoverTypedDataAddress } from "viem"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { HexBytes } from "../../../src/domain/Hash.ts"
import {
  type HintDomain,
  isVouched,
  makeHintCheck,
  makeHintSigner,
  publicHintKey,
  vouch
} from "../../../src/prover/gossip/HintSignature.ts"
import type { Leaf } from "../../../src/domain/Proof.ts"
import { readAnswer } from "../../../src/prover/gossip/Fetching.ts"
import {
  answers,
  fetchAfter,
  fetchBeyond,
  HintMessage,
  maxMessageBytes,
  messageCodec,
  type ProofMessage,
  proofMessage
} from "../../../src/prover/gossip/Messages.ts"
import { prover, range } from "../../domain/builders.ts"
import { flipBit } from "../../proofs/fixture.ts"

const domain: HintDomain = { chainId: 31_337n, stateUpdate: prover(77) }
const signer = makeHintSigner(domain, Redacted.make(pad("0x2a", { size: 32 })))
const hint = signer.sign({
  capacity: 2,
  atoms: [{ from: BlockNumber.make(4), to: BlockNumber.make(5) }],
  issuedAt: 1_000,
  expiresAt: 31_000
})

describe("messages", () => {
  it("OC-1: come back from bytes as they were", () => {
    for (const message of [proofMessage(range(3, 7)), hint]) {
      assert.deepStrictEqual(messageCodec.decode(messageCodec.encode(message)), Result.succeed(message))
    }
  })

  it("OC-1: a proof of as many blocks as an update holds is no longer than a message may be", () => {
    const proof = range(0, 64)
    const whole = proofMessage(
      Object.assign(Object.create(Object.getPrototypeOf(proof)), proof, { bytes: `0x${"ab".repeat(64 * 256)}` })
    )
    assert.isBelow(messageCodec.encode(whole).length, maxMessageBytes / 2)
  })

  it("OC-1: a message that is too long is not parsed", () => {
    const bytes = new Uint8Array(maxMessageBytes + 1).fill(0x20)
    bytes.set(messageCodec.encode(hint))
    assert.isTrue(Result.isFailure(messageCodec.decode(bytes)))
    assert.isTrue(Result.isSuccess(messageCodec.decode(bytes.subarray(0, maxMessageBytes))))
  })

  it("OC-1: numbers out of range are refused, so that the node can calculate with all others", () => {
    const last = Number.MAX_SAFE_INTEGER
    const wide = 2n ** 96n - 1n
    const heavy = 2n ** 64n - 1n
    const numbers = [0, 1, last - 2, last - 1, last]
    const [first, second] = range(0, 2).statement.leaves
    let read = 0
    for (const number of numbers)
      for (const fees of [0n, wide / 2n, wide / 2n + 1n, wide])
        for (const gas of [0n, heavy / 2n, heavy / 2n + 1n, heavy]) {
          const leafOf = ({ blockHash, prover }: Leaf) => ({
            blockHash,
            prover,
            proverFees: `${fees}`,
            proverGas: `${gas}`
          })
          const text = JSON.stringify({
            version: 1,
            kind: "proof",
            proof: {
              statement: { from: { number, hash: first.blockHash }, leaves: [leafOf(first), leafOf(second!)] },
              system: "groth16",
              bytes: "0x"
            }
          })
          const decoded = messageCodec.decode(new TextEncoder().encode(text))
          const request = fetchBeyond(BlockNumber.make(number))
          const answer = readAnswer(request, [new TextEncoder().encode(text)])
          if (Result.isFailure(decoded)) {
            assert.isTrue(Result.isFailure(answer))
            continue
          }
          read++
          const { statement } = (decoded.success as ProofMessage).proof
          assert.deepStrictEqual(
            [statement.to.number, statement.proverFees, statement.proverGas],
            [number + 2, 2n * fees, 2n * gas]
          )
        }
    assert.strictEqual(read, 3 * 2 * 2)
    for (const from of numbers)
      for (const to of numbers) {
        const text = JSON.stringify({ ...hint, atoms: [{ from, to }] })
        assert.strictEqual(
          Result.isSuccess(messageCodec.decode(new TextEncoder().encode(text))),
          from < to,
          `${from} to ${to}`
        )
      }
  })

  it("OC-1: only another version is nobody's fault", () => {
    const tagOf = (text: string) => {
      const decoded = messageCodec.decode(new TextEncoder().encode(text))
      return Result.isFailure(decoded) ? decoded.failure._tag : undefined
    }
    assert.strictEqual(tagOf(`{"version":3,"kind":"new"}`), "UnknownVersion")
    for (const text of [
      "",
      "{",
      "[]",
      "null",
      `{"version":"1"}`,
      `{"version":1}`,
      `{"version":1,"kind":"new"}`,
      "[".repeat(100_000)
    ]) {
      assert.strictEqual(tagOf(text), "MalformedMessage", text.slice(0, 40))
    }
  })
})

describe("OC-3: a hint's signature", () => {
  it("OC-3: is by a key that the prover's account vouches for, as any EIP-712 wallet does", async () => {
    assert.isTrue(makeHintCheck(domain)(hint))
    const vouchedBy = await recoverTypedDataAddress({
      domain: { name: "lignum", version: "1", chainId: domain.chainId, verifyingContract: domain.stateUpdate },
      types: { HintKey: [{ name: "key", type: "bytes32" }] },
      primaryType: "HintKey",
      message: { key: hint.key },
      signature: hint.voucher
    })
    assert.strictEqual(vouchedBy, hint.prover)
  })

  it("OC-3: counts for an account whose key is elsewhere, once it has vouched for the node's key", () => {
    const node = Redacted.make(pad("0x2c", { size: 32 }))
    const account = Redacted.make(pad("0x2a", { size: 32 }))
    const vouched = { prover: signer.prover, voucher: vouch(domain, publicHintKey(node), account) }
    assert.isTrue(isVouched(domain, node, vouched))
    assert.isFalse(isVouched(domain, node, { ...vouched, prover: prover(1) }))
    assert.isFalse(isVouched(domain, account, vouched), "another node's key")
    assert.isTrue(makeHintCheck(domain)(makeHintSigner(domain, node, vouched).sign(hint)))
  })

  it("OC-3: is good for these words, this prover, this contract and this chain alone", () => {
    const changed = (fields: Partial<HintMessage>) => new HintMessage({ ...hint, ...fields })
    assert.isFalse(makeHintCheck({ ...domain, chainId: 1n })(hint))
    assert.isFalse(makeHintCheck({ ...domain, stateUpdate: prover(78) })(hint))
    const other = makeHintSigner(domain, Redacted.make(pad("0x2b", { size: 32 }))).sign(hint)
    const forged: ReadonlyArray<Partial<HintMessage>> = [
      { prover: prover(1) },
      { capacity: 3 },
      { atoms: [] },
      { issuedAt: 1_001 },
      { expiresAt: 31_001 },
      // Another prover that vouches for this one's key, or signs in its name.
      { prover: other.prover, voucher: other.voucher },
      { key: other.key, signature: other.signature },
      { key: other.key, voucher: other.voucher, signature: other.signature },
      ...Array.from({ length: 16 }, (_, i) => ({ signature: flipBit(hint.signature, 32 * i + i) as HexBytes })),
      ...Array.from({ length: 16 }, (_, i) => ({ voucher: flipBit(hint.voucher, 32 * i + i) as HexBytes })),
      ...["0x", "0x00", `0x${"00".repeat(64)}`, `0x${"00".repeat(65)}`, `0x${"ff".repeat(65)}`].flatMap((bytes) => [
        { signature: bytes as HexBytes },
        { voucher: bytes as HexBytes }
      ]),
      { key: `0x${"00".repeat(32)}` },
      { key: `0x${"ff".repeat(32)}` },
      // The same account and key serve two rollups.
      {
        signature:
          makeHintSigner({ ...domain, chainId: 1n }, Redacted.make(pad("0x2a", { size: 32 }))).sign(hint).signature
      }
    ]
    // To a reader that knows the prover's key already, and to one that does not.
    const knows = makeHintCheck(domain)
    assert.isTrue(knows(hint))
    for (const fields of forged) {
      assert.isFalse(makeHintCheck(domain)(changed(fields)), JSON.stringify(fields))
      assert.isFalse(knows(changed(fields)), JSON.stringify(fields))
    }
    assert.isTrue(knows(hint))
  })

  it("OC-3: the account's part of it is checked once, and the rest costs a fraction of that", () => {
    const cpuOf = (work: () => void) => {
      const before = process.cpuUsage()
      work()
      const { system, user } = process.cpuUsage(before)
      return system + user
    }
    const hints = Array.from({ length: 50 }, (_, i) => signer.sign({ ...hint, issuedAt: 1_000 + i }))
    const knows = makeHintCheck(domain)
    assert.isTrue(knows(hint))
    const known = cpuOf(() => assert.isTrue(hints.every(knows)))
    const unknown = cpuOf(() => assert.isTrue(hints.every((each) => makeHintCheck(domain)(each))))
    assert.isBelow(known, unknown / 4)
  })
})

describe("OC-5: a request's place among proofs", () => {
  it("OC-5: each page begins behind the last proof of the one before", () => {
    const proofs = [range(0, 1), range(0, 2), range(1, 2), range(1, 3)]
      .sort((left, right) => left.statement.to.number - right.statement.to.number || (left.id < right.id ? -1 : 1))
    let place = fetchBeyond(BlockNumber.make(0))
    for (const [i, proof] of proofs.entries()) {
      assert.deepStrictEqual(proofs.filter((each) => answers(place, each)), proofs.slice(i))
      place = fetchAfter(proof)
    }
    assert.deepStrictEqual(proofs.filter((each) => answers(place, each)), [])
    assert.deepStrictEqual(proofs.filter((each) => answers(fetchBeyond(BlockNumber.make(1)), each)).length, 3)
  })
})
