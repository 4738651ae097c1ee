/**
 * How a validator's batches compare with L1.
 */
import { type Checkpoint, nextCheckpoint, type ProverTotals } from "../Checkpoint.ts"
import type { Batch } from "./Batch.ts"

export interface SyncStatus {
  /** The first batch of the unbroken chain that ends with the newest one. */
  readonly oldest: number
  readonly newest: Batch
  /** The newest batch that L1 has a live checkpoint of. */
  readonly confirmed: Batch
  /** The first number for which a live checkpoint has another batch. */
  readonly contradicted: number | undefined
  /** The newest batch at which the ledger has restarted. */
  readonly restarted: Batch | undefined
}

/**
 * Returns the number of the batch at which the ledger last restarted, or 0. The node is not asked about earlier
 * batches.
 */
export const restartedAt = ({ restarted }: Pick<SyncStatus, "restarted">): number => restarted?.header.number ?? 0

const fields = ["blockHash", "stateRoot", "totalProverFees", "totalProverGas"] as const

export type CheckpointField = typeof fields[number]

export interface Difference {
  readonly field: CheckpointField
  readonly onL1: string | bigint
  readonly own: string | bigint
}

/** Lists the fields in which an L1 checkpoint differs from the validator's own batch, with both values. */
export const differences = (checkpoint: Checkpoint, { header, totals }: Batch): ReadonlyArray<Difference> => {
  const own = nextCheckpoint(checkpoint.parent, header, totals)
  return fields.filter((field) => checkpoint[field] !== own[field])
    .map((field) => ({ field, onL1: checkpoint[field], own: own[field] }))
}

/**
 * Returns the totals in which a settled batch is below L1's claims. The contracts refuse every update of such a ledger
 * (RW-8).
 */
export const shortfalls = (claimed: ProverTotals, { totals }: Batch): ReadonlyArray<Difference> => {
  const both = [
    { field: "totalProverFees", onL1: claimed.fees, own: totals.fees },
    { field: "totalProverGas", onL1: claimed.gas, own: totals.gas }
  ] as const
  return both.filter(({ onL1, own }) => onL1 > own)
}

/** Describes each differing field with its value on L1 and its local value. */
export const explainDifferences = (all: ReadonlyArray<Difference>, where: string = "here"): string =>
  all.map(({ field, onL1, own }) => `${field} is ${onL1} on L1 and ${own} ${where}`).join(", and ")
