/**
 * One part of the bench. It sets up what it needs, so it also runs alone.
 */
import type { Bar, BenchOptions } from "../Report.ts"

export type Act = (options: BenchOptions) => Promise<ReadonlyArray<Bar>>
