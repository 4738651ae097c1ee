/**
 * Computes the fields of the next header that do not depend on its transfers: the price of proving, and the place in
 * the chain (FM-2, FM-4).
 */
import { BlockNumber, type ProverGas } from "../Amount.ts"
import type { Header } from "../Block.ts"
import { excessBehind, nextExcess, type PriceRule, snapshotPrice } from "./ProverPrice.ts"

/** L1's influence on the price of proving, at a time in seconds since 1970. */
export interface PriceSignals {
  /** Prover gas of the blocks that were overdue then (FM-2). */
  readonly overdue: (timestamp: bigint) => ProverGas
  /** The fee signal's multiplier then, in millionths (FM-3). Undefined until L1 has been read. */
  readonly multiplier: (timestamp: bigint) => bigint | undefined
}

/** The rollup's rules for headers. */
export interface HeaderRules {
  readonly price: PriceRule
  /** Blocks from checkpoint to checkpoint. */
  readonly checkpointInterval: number
}

/** The fields of a header that do not depend on the block's transactions. */
export type NextHeader = Pick<
  Header,
  "number" | "parentHash" | "proverPrice" | "signalMultiplier" | "timestamp" | "hashing"
>

/**
 * Returns these fields for the block after `parent`. The multiplier changes only in the first block after each
 * checkpoint.
 *
 * @param now the present time, in seconds since 1970
 */
export const nextHeader = (
  { checkpointInterval, price }: HeaderRules,
  parent: Header,
  signals: PriceSignals,
  now: bigint
): NextHeader => {
  // A clock that was set back must not make a block older than its parent.
  const timestamp = now > parent.timestamp ? now : parent.timestamp
  const read = parent.number % checkpointInterval === 0 ? signals.multiplier(timestamp) : undefined
  const signalMultiplier = read ?? parent.signalMultiplier
  const excess = nextExcess(price, excessBehind(price, parent), parent.proverGasUsed, signals.overdue(parent.timestamp))
  return {
    number: BlockNumber.make(parent.number + 1),
    parentHash: parent.hash,
    proverPrice: snapshotPrice(price, excess, signalMultiplier),
    signalMultiplier,
    timestamp,
    ...(parent.hashing !== undefined && { hashing: parent.hashing })
  }
}
