/**
 * L1's base fee over time.
 */

export interface FeeSample {
  /** In seconds since 1970. */
  readonly at: number
  /** In wei per gas. It holds until the next sample. */
  readonly baseFee: bigint
}

/** At least one sample, oldest first. */
export type FeeSeries = ReadonlyArray<FeeSample>

/** The base fee, so many seconds after the start of a run. */
export type BaseFees = (second: number) => bigint

/** The last of so many sorted places that is not too late, or else the first. */
export const lastUpTo = (length: number, isInTime: (place: number) => boolean): number => {
  let low = 0
  for (let high = length - 1; low < high;) {
    const middle = (low + high + 1) >> 1
    if (isInTime(middle)) low = middle
    else high = middle - 1
  }
  return low
}

/** The fees of a series from a time in seconds since 1970 on. Outside the series, the nearest sample holds. */
export const feesFrom = (series: FeeSeries, start: number): BaseFees => (second) => {
  return series[lastUpTo(series.length, (place) => series[place]!.at <= start + second)]!.baseFee
}

/** The start of a day like 2024-03-02 in UTC, in seconds since 1970. */
export const startOf = (day: string): number => Date.parse(day) / 1_000

/** Whether a series has fees for a whole run. It may begin and end within a day of it. */
export const covers = (series: FeeSeries, start: number, seconds: number): boolean =>
  series[0]!.at < start + 86_400 && series.at(-1)!.at > start + seconds - 86_400 && series.at(-1)!.at >= start

/** In seconds since 1970. */
export interface Period {
  readonly from: number
  readonly to: number
}

/** The samples whose fees hold in a period. */
export const samplesIn = (series: FeeSeries, { from, to }: Period): FeeSeries => {
  const first = Math.max(series.findLastIndex(({ at }) => at <= from), 0)
  return series.slice(first, Math.max(series.findLastIndex(({ at }) => at < to), first) + 1)
}

export const peakOf = (series: FeeSeries): FeeSample => series.reduce((a, b) => b.baseFee > a.baseFee ? b : a)

export interface Spread<Value> {
  readonly lowest: Value
  readonly median: Value
  readonly highest: Value
}

/** @param values at least one */
export const spreadOf = <Value extends bigint | number>(values: ReadonlyArray<Value>): Spread<Value> => {
  const sorted = values.toSorted((a, b) => Number(a) - Number(b))
  return { lowest: sorted[0]!, median: sorted[(sorted.length - 1) >> 1]!, highest: sorted.at(-1)! }
}
