import { readFileSync } from "node:fs"
import { brotliDecompressSync } from "node:zlib"
import type { ContractBuild } from "../../../src/chains/l1/contracts/ContractBuild.ts"

/** The contracts as a released commit compiled them. */
export const releasedContracts = (
  commit: "a59f82e" | "8ac1db2a" | "1622caf2" | "d637153c" | "fc5d78a4" | "f9dbce3c" | "51e2d683"
): ContractBuild => {
  const stored = readFileSync(new URL(`../../support/vectors/contracts-${commit}.json.br`, import.meta.url))
  return JSON.parse(brotliDecompressSync(stored).toString())
}
