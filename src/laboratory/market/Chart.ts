/**
 * The shape of a figure. The command prints it as tables, and `ChartPicture.ts` draws it.
 */
import { Effect } from "effect"
import { threeDigits } from "./Wording.ts"

export interface Axis {
  readonly label: string
  readonly isLogarithmic?: boolean
}

export interface Line {
  readonly label: string
  /** One for each value of the x axis. */
  readonly values: ReadonlyArray<number | null>
  readonly isDashed?: boolean
}

export interface Chart {
  readonly title: string
  readonly x: Axis & { readonly values: ReadonlyArray<number> }
  readonly y: Axis
  readonly lines: ReadonlyArray<Line>
}

export interface Figure {
  readonly title: string
  readonly caption: string
  readonly charts: ReadonlyArray<Chart>
}

const cellOf = (value: number | null | undefined): string => value == null ? "-" : threeDigits(value)

/** A chart as rows of text, below its header. */
export const rowsOf = ({ lines, x }: Chart): ReadonlyArray<ReadonlyArray<string>> => [
  [x.label, ...lines.map(({ label }) => label)],
  ...x.values.map((at, i) => [at, ...lines.map(({ values }) => values[i])].map(cellOf))
]

export const baseFeeAxis = (values: ReadonlyArray<number>): Chart["x"] => ({
  label: "base fee, gwei",
  isLogarithmic: true,
  values
})

export const lineOf = <A>(
  label: string,
  xs: ReadonlyArray<A>,
  valueOf: (x: A) => Effect.Effect<number>
): Effect.Effect<Line> => Effect.map(Effect.forEach(xs, valueOf), (values) => ({ label, values }))
