// @module-tag realtime
/**
 * Runs the native tests of the SP1 example's statement, with vectors from lignum's own hashes. It does not build SP1.
 */
import { pad, toHex } from "viem"
import { expect, it } from "vitest"
import { digestWork, unmerged } from "../../../src/proofs/WorkTree.ts"
import opStack from "../op-stack/recorded.json" with { type: "json" }
import { cargoTest } from "./cargoTest.ts"
import { counterChain, hashOf } from "./headers.ts"
import { hasRust } from "../../support/rust.ts"

const account = (byte) => toHex(new Uint8Array(20).fill(byte))

const vectors = () => {
  const chain = counterChain([Uint8Array.of(1, 2, 3), Uint8Array.of(250), Uint8Array.of(7)])
  const headers = [chain[0].parent, ...chain.map(({ header }) => header)]
  const leaves = headers.slice(1, 3).map((header, i) => ({
    blockHash: hashOf(header),
    prover: account(i + 1),
    proverFees: BigInt(header.proverFees),
    proverGas: BigInt(header.proverGasUsed)
  }))
  const work = (...tree) => pad(toHex(digestWork(...tree)))
  return {
    headers: headers.map((header) => ({ ...header, hash: hashOf(header) })),
    opStack,
    leafWork: leaves.map((leaf) => work([leaf], unmerged)),
    mergeWork: work(leaves, { merges: [0, 1], mergers: [account(3)] })
  }
}

it.skipIf(!hasRust)("the statement in Rust agrees with the TypeScript, and refuses what breaks a rule", {
  timeout: 600_000
}, () => {
  expect(cargoTest("statement", "modes", { LIGNUM_TEST_VECTORS: JSON.stringify(vectors()) })).toBeGreaterThan(0)
})
