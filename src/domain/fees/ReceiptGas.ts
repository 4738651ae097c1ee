/**
 * The gas that L1 charges for a rollup's transactions, fitted to receipts under Osaka.
 *
 * `CallGas.ts` cannot tell that. A deployment derives its refund from those figures, so they never change, and a cost
 * from the same source would always equal the refund. `test/market/ReceiptGas.test.ts` checks these figures.
 */
import type { Checkpoint } from "../Checkpoint.ts"
import type { MarketRules } from "../contracts/MarketRules.ts"
import { type CallGas, callGasOf } from "./CallGas.ts"

export interface UpdateShape {
  readonly blocks: number
  /** The checkpoints that the update names. */
  readonly checkpoints: number
  /** The distance from its last block to the next checkpoint (ST-2). */
  readonly headers: number
}

/** An update's fixed gas, and what each of its parts adds. */
interface GasByPart {
  readonly update: bigint
  readonly block: bigint
  readonly checkpoint: bigint
  readonly ancestryProof: bigint
}

export interface ReceiptGas extends CallGas, GasByPart {
  readonly headersPerProof: number
  /** An update that comes after a rival's pays only for its bytes. */
  readonly lost: GasByPart
}

/** The transactions of a rollup's poster, with three signatures of four. */
export const postingGas = { checkpoint: 210_000n, payment: 35_400n, deposit: 37_100n } as const

/** What UltraHonk's proof and generated verifier add to an update, and to a lost one. From `bench transfer-cost`. */
export const honkProofGas = { update: 726_000n, lost: 361_000n } as const

const groth16: ReceiptGas = {
  update: 350_000n,
  block: 54_450n,
  checkpoint: 3_350n,
  ancestry: 69_000n,
  ancestryProof: 45_100n,
  headersPerProof: 8,
  redundant: callGasOf("groth16").redundant,
  lost: { update: 28_600n, block: 10_740n, checkpoint: 5_120n, ancestryProof: 8_900n }
}

/** UltraHonk proves the ancestry inside the proof for L1. */
const ultrahonk: ReceiptGas = {
  ...groth16,
  update: 158_000n + honkProofGas.update,
  block: 15_650n,
  ancestry: 0n,
  ancestryProof: 0n,
  redundant: callGasOf("ultrahonk").redundant,
  lost: { ...groth16.lost, update: 27_300n + honkProofGas.lost, block: 4_050n, ancestryProof: 0n }
}

/** The gas with a built-in proof system. Other systems count like Groth16. */
export const builtInGas = (
  system: { readonly id: string; readonly headersPerProof?: number | undefined },
  market: Pick<MarketRules, "assignedBlocks"> | undefined
): ReceiptGas => {
  const gas = system.id === "ultrahonk" ? ultrahonk : groth16
  return {
    ...gas,
    update: gas.update + (market === undefined ? 0n : 13_300n),
    block: gas.block + (market?.assignedBlocks ? 1_200n : 0n),
    headersPerProof: system.headersPerProof ?? gas.headersPerProof
  }
}

/** The gas that a team has measured on whole updates, so that it includes their checkpoints and ancestry. */
export const statedGas = (stated: { readonly update: number; readonly block: number }): ReceiptGas => {
  const [update, block] = [BigInt(stated.update), BigInt(stated.block)]
  const lost = { ...groth16.lost, ancestryProof: 0n }
  return { ...groth16, update, block, redundant: update, checkpoint: 0n, ancestry: 0n, ancestryProof: 0n, lost }
}

const sumOf = (gas: GasByPart, { blocks, checkpoints, headers }: UpdateShape, headersPerProof: number): bigint => {
  const proofs = BigInt(Math.ceil(headers / headersPerProof))
  return gas.update + gas.block * BigInt(blocks) + gas.checkpoint * BigInt(checkpoints) + gas.ancestryProof * proofs
}

export const gasOfUpdate = (gas: ReceiptGas, shape: UpdateShape): bigint => {
  return sumOf(gas, shape, gas.headersPerProof) + (shape.headers > 0 ? gas.ancestry : 0n)
}

export const gasOfLostRace = (gas: ReceiptGas, shape: UpdateShape): bigint => {
  return sumOf(gas.lost, shape, gas.headersPerProof)
}

/** @param end the number of the update's last block */
export const shapeOf = (blocks: number, end: number, named: ReadonlyArray<Checkpoint>): UpdateShape => {
  return { blocks, checkpoints: named.length, headers: (named.at(-1)?.number ?? end) - end }
}

const commonDivisor = (a: number, b: number): number => b === 0 ? a : commonDivisor(b, a % b)

/** Among consecutive updates of one size, the one that ends farthest from a checkpoint. */
export const worstShape = (blocks: number, checkpointInterval: number): UpdateShape => {
  const headers = checkpointInterval - commonDivisor(blocks, checkpointInterval)
  return { blocks, checkpoints: Math.ceil((blocks + headers) / checkpointInterval), headers }
}

/** Figures that give every update the gas of the most expensive. A rollup stalls if nodes refuse that one. */
export const worstGas = (gas: ReceiptGas, blocks: number, checkpointInterval: number): CallGas => ({
  update: gasOfUpdate(gas, { ...worstShape(blocks, checkpointInterval), blocks: 0 }),
  block: gas.block,
  redundant: gas.redundant,
  ancestry: 0n
})
