/**
 * How long jobs take a host, and how hosts compare (ND-4). Times are in milliseconds.
 *
 * A host times its own jobs, and states the result with its heartbeat. Only jobs of one *class* compare: a host that
 * takes no big blocks would otherwise seem faster than the one that proves them.
 */
import { isMuchLater } from "../../domain/planning/peers/EarliestFinish.ts"
import { defaultHintRules } from "../../domain/planning/peers/Hint.ts"
import type { Capabilities, JobSpec } from "./Jobs.ts"

type Timed = Pick<Capabilities, "times">

/** How many recent jobs of a class count for its median. */
const remembered = 7

interface Classified extends Pick<JobSpec, "kind" | "size"> {
  readonly requires: Pick<JobSpec["requires"], "proofSystem">
}

/** Returns a job's class: its kind, proof system and size. Only jobs of one class have comparable durations. */
export const classOf = ({ kind, requires, size }: Classified): string => `${kind} ${requires.proofSystem} ${size}`

/**
 * Whether one time exceeds twice another plus the hints' grace period. Hosts count as equals below that, because blocks
 * differ as much.
 */
export const isMuchLonger = (time: number, other: number): boolean => isMuchLater(time, other, defaultHintRules.grace)

/** The times of two hosts for a class, or else for another one that both have timed. Both choose the same one. */
export const timesOf = (
  { times = {} }: Timed,
  other: Timed,
  jobClass: string
): readonly [number, number] | undefined => {
  const shared = [jobClass, ...Object.keys(times).sort()].find((each) => times[each] && other.times?.[each])
  return shared === undefined ? undefined : [times[shared]!, other.times![shared]!]
}

/** A host's longest time for a block, or 0. Other jobs may take a hundredth of that, so they are no yardstick. */
export const blockTimeOf = ({ times = {} }: Timed): number =>
  Math.max(0, ...Object.entries(times).flatMap(([jobClass, time]) => jobClass.startsWith("block ") ? [time] : []))

/** The shortest time of some hosts for a class. Infinity if none has one. */
export const fastestFor = (jobClass: string, hosts: ReadonlyArray<Timed>): number =>
  Math.min(...hosts.map(({ times }) => times?.[jobClass] ?? Infinity))

export class JobTimer {
  readonly #samples = new Map<string, ReadonlyArray<number>>()
  /** The classes of which the host has finished a job. */
  readonly #finished = new Set<string>()
  #failuresInRow = 0

  /** The median for each class. */
  get times(): Record<string, number> {
    return Object.fromEntries(Array.from(this.#samples.keys(), (jobClass) => [jobClass, this.#median(jobClass)!]))
  }

  /** Records a finished job's duration in milliseconds, and resets the count of consecutive failures. */
  done(jobClass: string, time: number): void {
    this.#failuresInRow = 0
    this.#add(jobClass, time)
    this.#finished.add(jobClass)
  }

  /**
   * Records the time of a job that was taken from the host. A host that never finishes one would never be known as
   * slow. So if it was late, it counts as having been half done.
   */
  stopped(jobClass: string, elapsed: number, others: ReadonlyArray<Timed>): void {
    const usual = this.#median(jobClass)
    const isLate = usual === undefined ? isMuchLonger(elapsed, fastestFor(jobClass, others)) : elapsed > usual
    if (isLate) this.#add(jobClass, 2 * elapsed)
  }

  /** Records a failure. After two in a row the host forgets its times, so that no other host leaves jobs to it. */
  failed(): void {
    if (++this.#failuresInRow < 2) return
    this.#samples.clear()
    this.#finished.clear()
  }

  /** Adds a duration to a class's last seven. Until the class has a finished job, it replaces the earlier estimate. */
  #add(jobClass: string, time: number): void {
    const before = this.#finished.has(jobClass) ? this.#samples.get(jobClass)! : []
    this.#samples.set(jobClass, [...before, Math.max(time, 1)].slice(-remembered))
  }

  /** Returns the lower median of a class's recent durations in milliseconds, or undefined if it has none. */
  #median(jobClass: string): number | undefined {
    const sorted = this.#samples.get(jobClass)?.toSorted((a, b) => a - b)
    return sorted?.[(sorted.length - 1) >> 1]
  }
}
