/**
 * The most gas that a batch may have if no known transaction is to stop settlement.
 *
 * Batches are cut by gas, and nothing else bounds their witness. So the cap must hold for the gas that makes the
 * largest witness. A batch has at least one block, so the cap helps only a chain whose gas limit is no higher.
 *
 * Example: under Amsterdam, a call of a 64 KiB contract takes about 3,000 gas, and adds 128 KiB of hexadecimal to the
 * witness file. 95 million gas of such calls nearly fill the 4 GiB that nodes accept by default.
 */

interface CappedSource {
  readonly kind: string
  readonly witnesses?: boolean | undefined
}

/**
 * The gas cap of an EVM batch that keeps its witness within the nodes' limit. It also counts before Amsterdam, because
 * a rollup's sizes outlive the fork.
 */
export const evmWitnessCap = 95_000_000

/** The cap that the size of the witness files sets. It ignores the proving-key folder. Infinite if none is known. */
export const witnessCapOf = (source: CappedSource | undefined): number => {
  return source?.kind === "evm" && source.witnesses !== false ? evmWitnessCap : Infinity
}

/** Returns the most gas of a batch: the lower of the witness cap and `maxBlockGas`. Infinity if neither applies. */
export const batchCapOf = (source: CappedSource | undefined, maxBlockGas: number = Infinity): number => {
  return Math.min(witnessCapOf(source), maxBlockGas)
}
