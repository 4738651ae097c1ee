/**
 * Chooses between the nouns "block" and "batch" for messages.
 * With a source, a block of lignum's ledger is a batch of L2 blocks, and "block 32" would mean the wrong one.
 * This file imports nothing, so that the pages stay small.
 */

/** The noun for the ledger's entries, in singular and plural. `One` and `Many` begin a sentence. */
export interface Unit {
  readonly one: "block" | "batch"
  readonly many: string
  readonly One: string
  readonly Many: string
}

export const blockUnit: Unit = { one: "block", many: "blocks", One: "Block", Many: "Blocks" }
export const batchUnit: Unit = { one: "batch", many: "batches", One: "Batch", Many: "Batches" }

/** Returns the noun forms of "batch" if the rollup settles an existing L2 (a source), and of "block" otherwise. */
export const unitOf = (hasSource: boolean | undefined): Unit => hasSource ? batchUnit : blockUnit

/**
 * Returns the noun for a view. A view has a settled height, if only an unknown one, exactly if the rollup has a source.
 */
export const unitFor = (settledHeight: number | null | undefined): Unit => unitOf(settledHeight !== undefined)

/** Formats a count: "1 batch" or "3 batches". */
export const countText = (count: number, unit: Unit): string => `${count} ${count === 1 ? unit.one : unit.many}`

/** Formats the range after `from` up to `to`: "block 7" or "blocks 5 to 7". */
export const rangeText = ({ from, to }: Record<"from" | "to", number>, unit: Unit): string => {
  return to - from === 1 ? `${unit.one} ${to}` : `${unit.many} ${from + 1} to ${to}`
}

/** Formats the range from `first` to `last`, both included. */
export const runText = ({ first, last }: Record<"first" | "last", number>, unit: Unit): string => {
  return rangeText({ from: first - 1, to: last }, unit)
}

/** Returns the name of a job's kind, with "batch" for "block" if the rollup has a source. */
export const kindText = (kind: string, unit: Unit): string => kind === "block" ? unit.one : kind

/** Returns the clause that follows the settled batch's number, and gives its last L2 block. */
export const heightText = (settledHeight: number | null | undefined): string => {
  return typeof settledHeight === "number" ? `, which ends with the chain's block ${settledHeight}` : ""
}
