/**
 * Corrects a rollup's figures for settlement gas by what L1 has charged lately (FM-5). They depend on
 * the verifier and the validators, and change with L1's upgrades. Pure.
 */
import { forkGas } from "./ForkGas.ts"
import type { SettlementGas } from "./Quote.ts"

/** The gas of recent transactions of any account. */
export interface GasSamples {
  readonly updates: ReadonlyArray<{ readonly blocks: number; readonly gas: bigint }>
  readonly checkpoints: ReadonlyArray<bigint>
}

export const noSamples: GasSamples = { updates: [], checkpoints: [] }

/** How many of the newest transactions of each kind count. Their median ignores an odd one. */
export const samplesWanted = 3

/** Returns the L1 gas of an update: its fixed gas plus the gas of each block. */
export const updateGasOf = ({ block, update }: SettlementGas, blocks: number): bigint => update + BigInt(blocks) * block

/** Returns the element with the median `sizeOf`, the lower one for an even count. Undefined for an empty list. */
const median = <A>(all: ReadonlyArray<A>, sizeOf: (one: A) => number): A | undefined =>
  all.toSorted((a, b) => sizeOf(a) - sizeOf(b))[Math.floor((all.length - 1) / 2)]

/**
 * Scales the gas figures to the median of L1's recent receipts. An update's fixed part and its part for each block keep
 * their ratio. A checkpoint's figure is the median registration plus Osaka's gas for the payment. A figure without a
 * sample stays as it is.
 */
export const measuredGas = (figures: SettlementGas, { checkpoints, updates }: GasSamples): SettlementGas => {
  const registration = median(checkpoints, Number)
  const checkpoint = registration === undefined ? figures.checkpoint : registration + forkGas.Osaka.posting.payment
  const sample = median(updates, ({ blocks, gas }) => Number(gas) / Number(updateGasOf(figures, blocks) + 1n))
  if (sample === undefined) return { ...figures, checkpoint }
  const block = (figures.block * sample.gas) / (updateGasOf(figures, sample.blocks) || 1n)
  return { ...figures, checkpoint, block, update: sample.gas - BigInt(sample.blocks) * block }
}
