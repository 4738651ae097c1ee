/**
 * The gas that L1 charges for a rollup's transactions, fitted to receipts under Osaka.
 *
 * These figures serve where no L1 can be asked, as in the simulator. Those of `CallGas.ts` can never follow the
 * contracts, because deployed vaults were derived from them. `test/laboratory/market/ReceiptGas.heavy.test.ts` checks the figures here.
 */
import type { Duration } from "effect"
import type { SystemLimits } from "../BuiltInSystems.ts"
import type { Checkpoint } from "../Checkpoint.ts"
import type { MarketRules } from "../contracts/MarketRules.ts"
import { type CallGas, callGasOf, isMeasured } from "./CallGas.ts"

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

export interface UpdateGas extends GasByPart, Pick<CallGas, "ancestry"> {
  readonly headersPerProof: number
}

export const usualHeadersPerProof = 8

export interface ReceiptGas extends CallGas, UpdateGas {
  /** An update that comes after a rival's pays only for its bytes. */
  readonly lost: GasByPart
}

/** The transactions of a rollup's poster, with three signatures of four. */
export const postingGas = { checkpoint: 210_000n, payment: 35_400n, deposit: 37_100n } as const

/** What UltraHonk's proof and generated verifier add to an update, and to a lost one. */
export const honkProofGas = { update: 796_000n, lost: 361_000n } as const

const groth16: ReceiptGas = {
  update: 350_000n,
  block: 54_450n,
  checkpoint: 3_350n,
  ancestry: 69_000n,
  ancestryProof: 45_100n,
  headersPerProof: usualHeadersPerProof,
  redundant: callGasOf("groth16").redundant,
  lost: { update: 28_600n, block: 10_740n, checkpoint: 5_120n, ancestryProof: 8_900n }
}

/** Merged proofs, without the gas of the proof itself. That proof includes the ancestry. */
const merged: ReceiptGas = {
  ...groth16,
  update: 164_000n,
  block: 15_050n,
  ancestry: 0n,
  ancestryProof: 0n,
  redundant: callGasOf("ultrahonk").redundant,
  lost: { ...groth16.lost, update: 27_300n + honkProofGas.lost, block: 4_050n, ancestryProof: 0n }
}

/** What a block adds without a merge and without a proof. */
const unmergedBlock = 8_400n

/** What lignum's own contracts take for an update, with any verifier. */
export const leastUpdateGas = (merges: boolean): Pick<CallGas, "block" | "update"> => {
  return { update: merged.update, block: merges ? merged.block : unmergedBlock }
}

/** The fields of the section `market` that an update's gas depends on. */
export interface GasTerms extends Pick<MarketRules, "assignedBlocks" | "rotates"> {
  /** The section has `ledRuns`, and the rules that follow from it have only `leadTime`. */
  readonly ledRuns?: boolean | undefined
  readonly leadTime?: Duration.Duration | number | undefined
  readonly gas?: { readonly update: number; readonly block: number } | undefined
  readonly verifierGas?: { readonly update: number; readonly block?: number } | undefined
}

/**
 * What the leader's next booking adds to an update (ST-12), by `contracts/snapshots/Bookings.json`. A deployed refund
 * that follows from `market.gas` is compared with it, so it must not change for a released revision.
 */
export const bookingGas = 48_000n

export const bookingGasIn = ({ leadTime, ledRuns, rotates }: Partial<GasTerms> = {}): bigint => {
  return (ledRuns ?? leadTime) && !rotates ? bookingGas : 0n
}

/** Turns the gas of an open race into that of the market's rule. */
export const withBookingGas = <Gas extends UpdateGas>(gas: Gas, market: GasTerms | undefined): Gas => {
  return { ...gas, update: gas.update + bookingGasIn(market) }
}

/** Adds the gas that a verifier takes for the proof itself. Groth16's figures include it. */
export const withProofGas = <Gas extends UpdateGas>(
  gas: Gas,
  { id }: SystemLimits,
  { verifierGas }: Pick<GasTerms, "verifierGas"> = {}
): Gas => {
  if (id === "ultrahonk") return { ...gas, update: gas.update + honkProofGas.update }
  if (id === "groth16" || verifierGas === undefined) return gas
  return { ...gas, update: gas.update + BigInt(verifierGas.update), block: gas.block + BigInt(verifierGas.block ?? 0) }
}

const gasWithoutRules = ({ id, merges }: SystemLimits, market: GasTerms | undefined): ReceiptGas => {
  if (isMeasured(id) || market?.verifierGas === undefined) return id === "ultrahonk" ? merged : groth16
  const { lost, redundant } = statedGas({ update: Number(merged.update) + market.verifierGas.update, block: 0 })
  return { ...merged, block: merges ? merged.block : unmergedBlock, lost, redundant }
}

/** The gas with a proof system. Without `verifierGas`, a rollup's own system counts like Groth16. */
export const expectedGas = (system: SystemLimits, market: GasTerms | undefined): ReceiptGas => {
  const gas = withBookingGas(withProofGas(gasWithoutRules(system, market), system, market), market)
  return {
    ...gas,
    update: gas.update + (market === undefined ? 0n : 21_000n),
    block: gas.block + (market?.assignedBlocks ? 1_200n : 0n),
    headersPerProof: system.headersPerProof ?? gas.headersPerProof
  }
}

/** The gas that a team has measured on whole updates of an open race, with their checkpoints and ancestry. */
export const statedGas = (stated: NonNullable<GasTerms["gas"]>, market?: GasTerms): ReceiptGas => {
  const [update, block] = [BigInt(stated.update), BigInt(stated.block)]
  const lost = { ...groth16.lost, ancestryProof: 0n }
  const included = { checkpoint: 0n, ancestry: 0n, ancestryProof: 0n, headersPerProof: 1 }
  return withBookingGas({ ...included, update, block, redundant: update, lost }, market)
}

export const statedOrExpectedGas = (system: SystemLimits, market: GasTerms | undefined): ReceiptGas => {
  return market?.gas === undefined ? expectedGas(system, market) : statedGas(market.gas, market)
}

const sumOf = (gas: GasByPart, { blocks, checkpoints, headers }: UpdateShape, headersPerProof: number): bigint => {
  const proofs = BigInt(Math.ceil(headers / headersPerProof))
  return gas.update + gas.block * BigInt(blocks) + gas.checkpoint * BigInt(checkpoints) + gas.ancestryProof * proofs
}

export const gasOfUpdate = (gas: UpdateGas, shape: UpdateShape): bigint => {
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
