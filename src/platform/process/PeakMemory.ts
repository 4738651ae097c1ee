/**
 * Measures the memory of the programs that this process has started in a folder. Only Linux shows it.
 */
import { Effect, Schedule } from "effect"
import { readdirSync, readFileSync, readlinkSync, realpathSync } from "node:fs"

interface Listed {
  readonly pid: number
  readonly parent: number
  readonly kibibytes: number
  readonly folder: string
}

/** Reads a process's parent, resident memory and working directory. Returns none if it has ended, or is not ours. */
const readProcess = (pid: string): ReadonlyArray<Listed> => {
  try {
    const folder = readlinkSync(`/proc/${pid}/cwd`)
    const status = readFileSync(`/proc/${pid}/status`, "utf8")
    const field = (name: string): number => Number(new RegExp(`^${name}:\\s*(\\d+)`, "m").exec(status)?.[1] ?? 0)
    return [{ pid: Number(pid), parent: field("PPid"), kibibytes: field("VmRSS"), folder }]
  } catch {
    return []
  }
}

/** Sums the resident MiB of this process's descendants that run in `folder`, and of all their descendants. */
const residentMebibytes = (folder: string): number => {
  const all = readdirSync("/proc").filter((name) => /^\d+$/.test(name)).flatMap(readProcess)
  const children = Map.groupBy(all, ({ parent }) => parent)
  const sumBelow = (pid: number, isInside: boolean): number =>
    (children.get(pid) ?? []).reduce((sum, child) => {
      const isCounted = isInside || child.folder === folder
      return sum + (isCounted ? child.kibibytes : 0) + sumBelow(child.pid, isCounted)
    }, 0)
  return sumBelow(process.pid, false) / 1_024
}

/**
 * Runs some work, and samples the memory of the programs in `folder` meanwhile. The peak is 0 outside Linux, and if no
 * sample has met a program.
 */
export const withPeakMemory = Effect.fnUntraced(function*<A, E>(
  folder: string,
  work: Effect.Effect<A, E>
): Effect.fn.Return<readonly [result: A, mebibytes: number], E> {
  if (process.platform !== "linux") return [yield* work, 0]
  const realFolder = realpathSync(folder)
  let peak = 0
  const sample = Effect.sync(() => void (peak = Math.max(peak, residentMebibytes(realFolder))))
  const sampling = Effect.andThen(Effect.repeat(sample, Schedule.spaced("250 millis")), Effect.never)
  const result = yield* Effect.raceFirst(work, sampling)
  yield* sample
  return [result, peak]
})
