/**
 * Runs `store.ts` in a process of its own.
 */
import { execFile } from "node:child_process"
import { join } from "node:path"
import { promisify } from "node:util"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import type { StoredWitness } from "../../src/rollup/ledger/WitnessFolder.ts"

export interface Storing {
  readonly files: ReadonlyArray<StoredWitness>
  readonly cpuMillis: number
  readonly peakMiB: number
  /** The most milliseconds of CPU for which the event loop was blocked. */
  readonly longestPause: number
}

export interface StoringOptions {
  readonly checkout?: string
  readonly nodeFlags?: ReadonlyArray<string>
}

/** @param batches the heights of each batch. The first one only warms up */
export const storeWitnesses = async (
  url: string,
  batches: ReadonlyArray<ReadonlyArray<number>>,
  { checkout = packageRoot, nodeFlags = [] }: StoringOptions = {}
): Promise<Storing> => {
  const words = [...nodeFlags, join(import.meta.dirname, "store.ts"), checkout, url, JSON.stringify(batches)]
  return JSON.parse((await promisify(execFile)(process.execPath, words)).stdout)
}
