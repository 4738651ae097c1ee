/**
 * How large a transaction may be, and which gas limit it gets. Pure.
 */

/** The highest gas limit of a transaction since Osaka (EIP-7825). Other chains have no such cap. */
export const gasCap = 2n ** 24n

/** The most call data, in bytes. Mempools take 128 kB, of which the other fields need up to 200. */
export const maxCallBytes = 128 * 1_024 - 200

/** The gas of an empty transaction. */
export const emptyGas = 21_000n

/** The default gas limit, in percent of the estimate. The state can change until the inclusion. */
export const defaultMargin = 120

/**
 * A gas limit in percent of the estimate. A sender offers `wanted` if it can afford that, and never less than `least`.
 */
export interface Margin {
  readonly wanted: number
  readonly least: number
}

/**
 * The gas limit for an estimate.
 *
 * The margin never lifts the limit over the cap, or over what a block holds. An estimate above the
 * cap shows that the chain has none.
 *
 * @param blockGasLimit that of the newest block. The next blocks may have slightly less.
 */
export const gasLimit = (estimate: bigint, blockGasLimit?: bigint, margin: number = defaultMargin): bigint => {
  let limit = (estimate * BigInt(margin)) / 100n
  if (estimate <= gasCap && limit > gasCap) limit = gasCap
  const inBlock = blockGasLimit === undefined ? limit : blockGasLimit - blockGasLimit / 100n
  if (limit > inBlock) limit = inBlock
  return limit > estimate ? limit : estimate
}

/** An estimate for which {@link gasLimit} gives this limit again. */
export const estimateBehind = (limit: bigint): bigint => (limit * 10n + 11n) / 12n
