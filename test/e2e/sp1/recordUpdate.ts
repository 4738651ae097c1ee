import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { brotliCompressSync } from "node:zlib"
import { hexToBytes } from "viem"

/**
 * Writes and returns what `Update.slow.test.ts` settles from a copy in `test/e2e`. `sent` is the argument of L1's
 * transaction.
 */
export const recordUpdate = (file, { headers, keys, sent: { leaves, mergers, proof, submitter }, sp1Verifier }) => {
  const [circuit, program, rules] = readFileSync(join(keys, "RollupVerifier.sol"), "utf8").match(/0x[\da-f]{64}/g)
  const fixture = {
    headers,
    provers: leaves.map(({ prover }) => prover),
    mergers,
    submitter,
    proof,
    circuit,
    program,
    rules,
    sp1Verifier: brotliCompressSync(hexToBytes(sp1Verifier)).toString("base64")
  }
  writeFileSync(file, `${JSON.stringify(fixture, undefined, 2)}\n`)
  return fixture
}
