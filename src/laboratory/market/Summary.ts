/**
 * An answer in words and rows, which the terminal and the report both show.
 */
import type { Answer } from "./Answer.ts"
import type { Period, Spread } from "./FeeSeries.ts"
import type { FileRead } from "./Inputs.ts"
import { counted, feeOf, minuteOf, quoted, timeOf } from "./Wording.ts"

export type Rows = ReadonlyArray<ReadonlyArray<string>>

const spreadText = <Value>({ highest, lowest, median }: Spread<Value>, text: (value: Value) => string): string => {
  return `lowest ${text(lowest)}, median ${text(median)}, highest ${text(highest)}`
}

const feesText = (fees: Period & Spread<bigint>): string => {
  return `${minuteOf(fees.from)} to ${minuteOf(fees.to)} UTC: ${spreadText(fees, feeOf)}`
}

const sourceText = ({ columns, file, rows }: FileRead<unknown>): string => {
  return columns.length === 0 ? file : `${file}: ${counted(rows, "row")} of ${quoted(columns)}`
}

/** What the command has read from the user's CSV files. */
export const readRows = ({ fees, provingTimes: times }: Answer["read"]): Rows => [
  ...fees === null ? [] : [
    ["base fees", sourceText(fees)],
    ["  all", feesText(fees)],
    ["  the run", feesText(fees.run)]
  ],
  ...times === null ? [] : [["proving times", sourceText(times)], ["  all", spreadText(times, timeOf)]]
]
