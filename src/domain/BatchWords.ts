/**
 * With a source, a block of lignum's ledger is a batch of the chain's blocks, and "block 32" would name the wrong one.
 * So the code that writes a sentence gets the noun. This file imports nothing, so that the pages stay small.
 */

/** What the ledger consists of. `One` and `Many` begin a sentence. */
export interface Unit {
  readonly one: "block" | "batch"
  readonly many: string
  readonly One: string
  readonly Many: string
}

export const blockUnit: Unit = { one: "block", many: "blocks", One: "Block", Many: "Blocks" }
export const batchUnit: Unit = { one: "batch", many: "batches", One: "Batch", Many: "Batches" }

export const unitOf = (hasSource: boolean | undefined): Unit => hasSource ? batchUnit : blockUnit

/** The unit of a view. It has a settled height, if only an unknown one, exactly if the rollup has a source. */
export const unitFor = (settledHeight: number | null | undefined): Unit => unitOf(settledHeight !== undefined)

/** "1 batch" or "3 batches". */
export const countText = (count: number, unit: Unit): string => `${count} ${count === 1 ? unit.one : unit.many}`

/** What lies after `from` up to `to`: "block 7" or "blocks 5 to 7". */
export const rangeText = ({ from, to }: Record<"from" | "to", number>, unit: Unit): string => {
  return to - from === 1 ? `${unit.one} ${to}` : `${unit.many} ${from + 1} to ${to}`
}

/** The same for a range that includes `first`. */
export const runText = ({ first, last }: Record<"first" | "last", number>, unit: Unit): string => {
  return rangeText({ from: first - 1, to: last }, unit)
}

/** The name of a job's kind. */
export const kindText = (kind: string, unit: Unit): string => kind === "block" ? unit.one : kind

/** Follows the number of the settled batch. */
export const heightText = (settledHeight: number | null | undefined): string => {
  return typeof settledHeight === "number" ? `, which ends with the chain's block ${settledHeight}` : ""
}
