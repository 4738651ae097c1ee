/**
 * Estimates the L1 gas of a prover's calls before their proofs exist. The figures are measured on the contracts.
 */
import type { ProofSystemId } from "../Proof.ts"
import { forkGas, type L1Fork } from "./ForkGas.ts"

export interface CallGas {
  /** An update without its blocks. */
  readonly update: bigint
  /** A redundant proof without its blocks (RW-4). */
  readonly redundant: bigint
  /** What one block adds to either. */
  readonly block: bigint
  /** What it adds to a redundant proof, if that differs. */
  readonly redundantBlock?: bigint | undefined
  /** What an update adds if it ends between two checkpoints (ST-2). */
  readonly ancestry: bigint
  /** Whether these figures are those of another proof system. */
  readonly isGuess?: boolean
}

/** Whether the estimates were measured for a proof system. Other systems count like Groth16. */
export const isMeasured = (system: ProofSystemId): boolean => system === "groth16" || system === "ultrahonk"

/** Returns the measured L1 gas of a proof system's calls. Every system but UltraHonk gets Groth16's figures. */
export const callGasOf = (system: ProofSystemId): CallGas => {
  // UltraHonk proves the ancestry inside the final proof.
  return system === "ultrahonk"
    ? { update: 967_000n, block: 13_700n, redundant: 860_000n, ancestry: 0n }
    : { update: 340_000n, block: 57_000n, redundant: 211_000n, ancestry: 100_000n }
}

/** Returns the gas of calls, marked as a guess if the proof system was not measured. A node can then ask L1. */
export const guessedGasOf = (system: ProofSystemId): CallGas => ({ ...callGasOf(system), isGuess: !isMeasured(system) })

/**
 * Estimates an update's L1 gas: the fixed part, a part for each block, and an ancestry proof unless it ends at a
 * checkpoint.
 */
export const updateGas = (gas: CallGas, blocks: number, endsAtCheckpoint: boolean): bigint =>
  gas.update + gas.block * BigInt(blocks) + (endsAtCheckpoint ? 0n : gas.ancestry)

/** Estimates the L1 gas of submitting a redundant proof of so many blocks. */
export const redundantGas = (gas: Pick<CallGas, "block" | "redundant" | "redundantBlock">, blocks: number): bigint => {
  return gas.redundant + (gas.redundantBlock ?? gas.block) * BigInt(blocks)
}

/** A redundant proof whose gas L1 has estimated. */
export interface WeighedProof {
  readonly blocks: number
  readonly gas: bigint
}

/** The minimum gas of a redundant proof with any proof system. */
const minRedundantGas = 200_000n

/** The gas of a redundant proof before it is made. For a rollup's own verifier, it is a lower bound. */
export const expectedRedundantGas = (
  system: ProofSystemId,
  blocks: number,
  last: WeighedProof | undefined
): bigint => {
  if (last?.blocks === blocks) return last.gas
  if (isMeasured(system)) return redundantGas(callGasOf(system), blocks)
  if (last === undefined) return minRedundantGas + forkGas.Osaka.unmergedBlock * BigInt(blocks)
  return last.gas * BigInt(Math.min(blocks, last.blocks)) / BigInt(last.blocks)
}

/** Estimates the gas of an update that comes after a rival's, and so pays only for its bytes (ST-1). */
export const lateUpdateGas = (blocks: number, fork: L1Fork = "Osaka"): bigint => {
  return fork === "Osaka" ? 35_000n + 10_720n * BigInt(blocks) : 62_400n + 20_480n * BigInt(blocks)
}

export const flagGas = 68_000n

export const claimGas = 65_000n
