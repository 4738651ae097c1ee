/**
 * How large a transaction may be, and which gas limit it gets. Pure.
 */

/** The highest gas limit of a transaction since Osaka (EIP-7825). Other chains have no such cap. */
export const gasCap = 2n ** 24n

/** The most call data, in bytes. Mempools take 128 kB, of which the other fields need up to 200. */
export const maxCallBytes = 128 * 1_024 - 200

/** The gas of an empty transaction. */
export const emptyGas = 21_000n

/**
 * The gas limit for an estimate: a fifth more, because the state can change until the inclusion.
 *
 * The margin never lifts the limit over the cap, or over what a block holds. An estimate above the
 * cap shows that the chain has none.
 *
 * @param blockGasLimit that of the newest block. The next blocks may have slightly less.
 */
export const gasLimit = (estimate: bigint, blockGasLimit?: bigint): bigint => {
  let limit = (estimate * 12n) / 10n
  if (estimate <= gasCap && limit > gasCap) limit = gasCap
  const inBlock = blockGasLimit === undefined ? limit : blockGasLimit - blockGasLimit / 100n
  if (limit > inBlock) limit = inBlock
  return limit > estimate ? limit : estimate
}

/** An estimate for which {@link gasLimit} gives this limit again. */
export const estimateBehind = (limit: bigint): bigint => (limit * 10n + 11n) / 12n
