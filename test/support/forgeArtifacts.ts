/** Gives forge the product's own build of the contracts, so that it need not compile them for most of a minute. */
import { Effect } from "effect"
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { buildContracts } from "../../src/chains/l1/contracts/ContractBuild.ts"
import { packageRoot } from "../../src/platform/process/Folders.ts"

/** `foundry.toml` lets tests read this folder. */
const folder = join(packageRoot, "build", "forge-artifacts")

/**
 * Writes an artifact for each contract of a deployment. Returns forge's flags that skip their sources, and the
 * variables from which `contracts/test/Deploy.sol` takes the artifacts' paths.
 */
export const writeForgeArtifacts = async () => {
  const { contracts } = await Effect.runPromise(buildContracts())
  const flags = []
  const env = {}
  mkdirSync(folder, { recursive: true })
  for (const [name, { abi, bytecode }] of Object.entries(contracts)) {
    const artifact = join(folder, `${name}.json`)
    writeFileSync(artifact, JSON.stringify({ abi, bytecode: { object: bytecode } }))
    flags.push(`--skip=contracts/src/${name}.sol`)
    env[`LIGNUM_TEST_ARTIFACT_${name}`] = artifact
  }
  return { flags, env }
}
