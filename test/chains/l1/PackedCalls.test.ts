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
