/**
 * The shape of a figure. The command prints it as tables, and the report draws it.
 */
import { Effect } from "effect"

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
