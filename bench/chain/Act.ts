/**
 * One part of a run. It leaves the network working, for the next part.
 */
import type { Bar } from "../Report.ts"
import type { Network } from "./Network.ts"

export interface Size {
  readonly batches: number
  readonly missedIntervals: number
  readonly kills: number
  readonly fullBatches: number
  /** L1 blocks of 12 seconds. */
  readonly slots: number
}

/** @param random a seeded number from 0 up to 1 */
export type Act = (network: Network, size: Size, random: () => number) => Promise<ReadonlyArray<Bar>>

export const none = (id: string, value: number, unit: string): Bar => ({ id, value, unit, atMost: 0 })
export const some = (id: string, value: number, unit: string, atLeast = 1): Bar => ({ id, value, unit, atLeast })

export const differing = (one: ReadonlyArray<string>, other: ReadonlyArray<string>): number => {
  return one.filter((line, i) => line !== other[i]).length
}
