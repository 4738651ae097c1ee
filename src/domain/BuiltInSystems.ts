/**
 * What the market needs to know of the proof systems that lignum brings.
 */
import { hasRealMoney } from "./DevelopmentChain.ts"
import type { ProofSystemId } from "./Proof.ts"

export interface SystemLimits {
  readonly id: ProofSystemId
  readonly merges: boolean
  /** The most blocks in an update. */
  readonly maxBlocks: number
  /** With Groth16, the most headers in one ancestry proof. Default: as in usual keys. */
  readonly headersPerProof?: number | undefined
}

/**
 * The limits of the built-in proof systems. With UltraHonk, the rewards and not the proof limit the blocks of one
 * update.
 * A deployment's market rules follow from these limits, so a change must leave deployed rollups with their values.
 */
export const builtInSystems: Readonly<Record<"groth16" | "ultrahonk", SystemLimits>> = {
  groth16: { id: "groth16", merges: false, maxBlocks: 64 },
  ultrahonk: { id: "ultrahonk", merges: true, maxBlocks: 128 }
}

/**
 * The maximum number of headers between an update's last block and its checkpoint, with UltraHonk's default keys
 * (ST-2).
 */
export const defaultHonkHeaders = 256

export const barretenbergFault = "UltraHonk uses Barretenberg 5.0.0, whose verifier has a published fault"

/**
 * Says why UltraHonk is refused on a chain with real money. No release of Barretenberg with the fix can be installed
 * from npm.
 */
export const whyNotUltraHonk = (system: string, chainId: number): string | undefined => {
  if (system !== builtInSystems.ultrahonk.id || !hasRealMoney(chainId)) return undefined
  return `${barretenbergFault}, so it is only for test chains. Choose another proof system: see SECURITY.md`
}
