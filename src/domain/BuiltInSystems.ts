/**
 * What the market needs to know of the proof systems that lignum brings.
 */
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
 * With UltraHonk, the rewards and not the proof limit how many blocks L1 can settle in one transaction. A deployment's
 * market rules follow from these limits, so a change needs a new edition in `rollup/config/Defaults.ts`.
 */
export const builtInSystems: Readonly<Record<"groth16" | "ultrahonk", SystemLimits>> = {
  groth16: { id: "groth16", merges: false, maxBlocks: 64 },
  ultrahonk: { id: "ultrahonk", merges: true, maxBlocks: 128 }
}

/** The most headers between an update's last block and its checkpoint, with UltraHonk's usual keys (ST-2). */
export const usualHonkHeaders = 256
