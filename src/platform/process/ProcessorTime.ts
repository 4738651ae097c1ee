/**
 * Measures CPU time, which other programs on the machine influence less than elapsed time.
 */
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { availableParallelism } from "node:os"

/** CPU time in seconds of this process and of all its children that have ended. Linux counts in hundredths. */
const processorSeconds = (): number => {
  // Elsewhere, Node cannot ask for its children's time. Their work fills all cores, so this is an upper bound.
  if (process.platform !== "linux") return process.uptime() * availableParallelism()
  const fields = readFileSync("/proc/self/stat", "utf8").replace(/^.*\) /, "").split(" ")
  return [11, 12, 13, 14].reduce((sum, at) => sum + Number(fields[at]), 0) / 100
}

/**
 * Runs some work, and measures the CPU seconds that this process and its ended children use meanwhile. Outside Linux,
 * the figure is only an upper bound.
 */
export const withProcessorTime = <A, E, R>(
  work: Effect.Effect<A, E, R>
): Effect.Effect<{ readonly result: A; readonly cpu: number }, E, R> =>
  Effect.suspend(() => {
    const before = processorSeconds()
    return Effect.map(work, (result) => ({ result, cpu: processorSeconds() - before }))
  })
