/**
 * What the parts of the market's bench share.
 */
import type { Effect } from "effect"
import type { FeeSeries } from "../../src/laboratory/market/FeeSeries.ts"
import type { Setting } from "../../src/laboratory/market/Market.ts"
import type { Bar } from "../Report.ts"

/** Measures some rows for one seed. */
export type Part = (setting: Setting, fees: FeeSeries) => Effect.Effect<ReadonlyArray<Bar>>

export const dollars = (wei: bigint | number): number => Number(wei) / 1e18 * 3_000

/** A row that only shows its value. */
export const withoutBar = ({ id, unit, value }: Bar): Bar => ({ id, unit, value })
