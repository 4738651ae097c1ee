/** The folder of an operator who has just received a rollup's files. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { onTestFinished } from "vitest"
import { leastJoin } from "../prover/node/configurations.ts"

export const verifyingKeys = `0x${"2".repeat(64)}`

/** Its command leaves a file behind if it is ever run. */
export const commandManifest = {
  system: "zkvm",
  command: ["touch", "../has run"],
  verifier: "Verifier.sol",
  verifyingKeys,
  developmentOnly: false
}

/** Works in a new folder with `join.json` and `keys`, until the test ends. */
export const enterOperatorFolder = (manifest: { readonly system: string }, changesOfJoin: object = {}) => {
  const before = process.cwd()
  const folder = mkdtempSync(join(tmpdir(), "lignum-init-"))
  process.chdir(folder)
  onTestFinished(() => {
    process.chdir(before)
    rmSync(folder, { recursive: true })
  })
  mkdirSync("keys")
  writeFileSync("keys/manifest.json", JSON.stringify(manifest))
  const proofSystems = { [manifest.system]: { id: 1, verifier: leastJoin.vault, verifyingKeys } }
  writeFileSync("join.json", JSON.stringify({ ...leastJoin, proofSystems, ...changesOfJoin }))
}

export const newFiles = () => readdirSync(".").filter((name) => !["join.json", "keys"].includes(name)).sort()

export const writtenConfig = () => JSON.parse(readFileSync("prover.json", "utf8"))
