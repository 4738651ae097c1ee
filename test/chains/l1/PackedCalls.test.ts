import { encodeAbiParameters, keccak256, parseAbiParameters, size, toHex } from "viem"
import { describe, expect, it } from "vitest"
import { packedCall, plainCall } from "../../../src/chains/l1/Calls.ts"
import { pack, unpack } from "../../../src/chains/l1/PackedCalls.ts"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"

const selector = "0x01020304"
const addressOf = (name) => keccak256(toHex(name)).slice(0, 42)
const callOf = (leaves) =>
  selector + encodeAbiParameters(parseAbiParameters("(bytes32, address, uint96, uint64)[]"), [leaves]).slice(2)
const leafOf = (number, prover, fees = 10n ** 14n, gas = 10n ** 8n) => {
  return [keccak256(toHex(number)), addressOf(prover), fees, gas]
}

// The differential test shows that the contract expands these calls alike.
describe("ST-13: a packed call", () => {
  it("takes 47 bytes for a leaf whose prover has been named, however the provers alternate", () => {
    const sizeOf = (count) => size(pack(callOf(Array.from({ length: count }, (_, i) => leafOf(i, `${i % 3}`)))))
    expect(sizeOf(128) - sizeOf(28)).toBe(100 * 47)
  })

  it("expands to the call, also with long lists, distant provers and amounts that do not fit", () => {
    const random = seededRandom("packed", "calls")
    const amount = (bits) => (1n << BigInt(random.integer(bits + 1))) - 1n
    for (const count of [0, 1, 2, 30, 255, 256, 257, 600]) {
      for (const provers of [1, 3, 400]) {
        const leaves = Array.from({ length: count }, (_, i) => {
          const prover = `${random.integer(provers)}`
          return provers === 3 ? leafOf(i, prover, amount(96), amount(64)) : leafOf(i, prover)
        })
        const call = callOf(leaves) + "00".repeat(32 * count)
        expect(unpack(pack(call))).toBe(call)
      }
    }
  })

  it("is sent only if it is shorter, so that the largest proof still fits into a mempool", () => {
    const leaves = callOf(Array.from({ length: 8 }, (_, i) => leafOf(i, "one")))
    const withProof = leaves + Array.from({ length: 3_000 }, (_, i) => keccak256(toHex(i)).slice(2)).join("")
    expect(size(packedCall(leaves))).toBeLessThan(size(leaves))
    expect(plainCall(packedCall(leaves))).toBe(leaves)
    expect(packedCall(withProof)).toBe(withProof)
  })

  it.each([
    ["a short selector", "0x010203", /cut off/],
    ["a short word", `${selector}02ff`, /cut off/],
    ["a short leaf", `${selector}0000002101${"00".repeat(46)}`, /cut off/],
    ["a repetition of nothing", `${selector}22`, /does not have/],
    ["a leaf without an earlier prover", `${selector}00002101${"00".repeat(47)}`, /does not have/],
    ["more words than L1 can expand", `${selector}00${"ff".repeat(100_000)}`, /more than L1/]
  ])("is refused with %s", (_, packed, reason) => {
    expect(() => unpack(packed)).toThrow(reason)
  })
})

describe("ST-13: the limits of packing", () => {
  const packedSize = (words) =>
    size(pack(selector + words.map((word) => toHex(word, { size: 32 }).slice(2)).join(""))) - 4
  const prover = BigInt(addressOf("one"))
  const hash = 2n ** 255n

  it("takes one byte for up to 222 repetitions of a word", () => {
    const sizes = [0, 1, 2, 223, 224].map((count) => packedSize(Array(count).fill(7n)))
    expect(sizes).toEqual([0, 2, 3, 3, 4])
  })

  it.each([
    ["the shortest hash", [2n ** 216n, prover, 1n, 2n], 49],
    ["a shorter hash", [2n ** 216n - 1n, prover, 1n, 2n], 28 + 21 + 2 + 2],
    ["the highest amounts", [hash, prover, 2n ** 72n - 1n, 2n ** 40n - 1n], 49],
    ["higher fees", [hash, prover, 2n ** 72n, 2n], 33 + 21 + 11 + 2],
    ["more gas", [hash, prover, 1n, 2n ** 40n], 33 + 21 + 2 + 7]
  ])("takes the short form of a leaf only if it fits: %s", (_, leaf, bytes) => {
    const before = [hash + 1n, prover, 3n, 4n]
    expect(packedSize([...before, ...leaf]) - packedSize(before)).toBe(bytes)
  })

  it.each([[255, 49], [256, 33 + 21 + 2 + 2]])("refers to a prover across at most 255 leaves: %i", (between, bytes) => {
    const before = [hash + 1n, prover, 3n, 4n, ...Array(4 * between).fill(0n)]
    expect(packedSize([...before, hash, prover, 1n, 2n]) - packedSize(before)).toBe(bytes)
  })
})
