/**
 * Prints books as CSV or JSON while they are read, so that no period is held in memory.
 */
import { Effect } from "effect"
import { inUnit } from "../../domain/Ether.ts"
import { toJson } from "../support/output.ts"

/** Writes to standard output, and waits for backpressure. Interrupts the command if the reader has closed the pipe. */
const write = (text: string): Effect.Effect<void> =>
  Effect.callback((resume) => {
    const isTaken = text === "" || process.stdout.write(text, (error) => resume(error ? Effect.interrupt : Effect.void))
    if (isTaken) resume(Effect.void)
  })

/** A cell of a number, a time, a hash or lignum's own words. */
export type Cell = string | number | bigint

/** Writes rows to standard output as CSV lines, without quoting their cells. */
export const writeRows = (rows: ReadonlyArray<ReadonlyArray<Cell>>): Effect.Effect<void> => {
  return write(rows.map((cells) => `${cells.join(",")}\n`).join(""))
}

/**
 * The cells of a zero amount. They are shared, because most cells of a statement are zero, and a year has millions of
 * lines.
 */
const zero: ReadonlyArray<Cell> = ["0", "0"]

/** Returns an amount as two cells, in wei and in ether, because spreadsheets keep only 15 digits of a number. */
export const amountCells = (wei: bigint | null | undefined): ReadonlyArray<Cell> => {
  if (wei === null || wei === undefined) return ["", ""]
  return wei === 0n ? zero : [`${wei}`, inUnit(wei, "ETH")]
}

export const csvColumns = "time,l1Block,transaction,block,kind,amount,unit,amountEth,gasCostWei,gasCostEth".split(",")

export interface CsvLine {
  readonly time: string
  readonly l1Block?: number | undefined
  readonly transaction?: string | null | undefined
  readonly block?: number | undefined
  /** Set if a credit is for the proofs of several blocks, which end with `block`. */
  readonly blocks?: number | undefined
  readonly kind: string
  /** In wei. An amount that is not known leaves its cells empty. */
  readonly amount?: bigint | undefined
  readonly gasCost?: bigint | undefined
}

/** Returns a line's cells in the order of `csvColumns`, with amounts in both wei and ether. */
export const csvCells = (
  { amount, block, gasCost, kind, l1Block, time, transaction }: CsvLine
): ReadonlyArray<Cell> => {
  const [wei, ether] = amountCells(amount)
  return [time, l1Block ?? "", transaction ?? "", block ?? "", kind, wei!, "wei", ether!, ...amountCells(gasCost)]
}

/** Prints one object in one line, with one long list among its fields. */
export class JsonList {
  #separator = ""

  /** Prints the start of the JSON object: its first fields, and the opening bracket of the list named `list`. */
  open(fields: object, list: string): Effect.Effect<void> {
    return write(`${toJson(fields).slice(0, -1)},"${list}":[`)
  }

  /** Prints further items of the open list. */
  add(items: ReadonlyArray<object>): Effect.Effect<void> {
    if (items.length === 0) return Effect.void
    const text = this.#separator + toJson(items).slice(1, -1)
    this.#separator = ","
    return write(text)
  }

  /** Prints the end of the list, the remaining fields and the end of the object. */
  close(fields: object): Effect.Effect<void> {
    return write(`],${toJson(fields).slice(1)}\n`)
  }
}
