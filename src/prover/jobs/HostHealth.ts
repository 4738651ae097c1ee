/**
 * Tracks a host's failures for each class of jobs, and finds the class to report. Times are uptimes in milliseconds.
 *
 * Example: a host fails at five merges, and proves a block after each. It reports five failures until a merge succeeds.
 *
 * The classes are small and big blocks, merges, ancestry proofs and final proofs. A success resets only the counts of
 * its own job and class. The report also ends if the host proves other classes, and the failing class has not failed
 * for ten minutes plus two attempts.
 */
import type { JobSpec } from "./Jobs.ts"
import { classOf } from "./JobTimes.ts"
import { Streaks } from "./Streaks.ts"

export interface Health {
  /**
   * Consecutive failures in the class of jobs that has the most. After many, the cause is the host and not the jobs.
   */
  readonly failures: number
  readonly lastFailure: string
}

export interface FailedAttempt {
  readonly spec: JobSpec
  readonly began: number
  readonly ended: number
}

export const healthy: Health = { failures: 0, lastFailure: "" }

/** The time within which a lasting fault shows again: the longest quarantine with a margin, and another attempt. */
export const recursWithin = ({ began, ended }: FailedAttempt): number => 10 * 60_000 + 2 * (ended - began)

export class HostHealth {
  readonly #streaks = new Streaks()
  readonly #reported = new Map<string, Health & { readonly until: number }>()

  /** The failure count and last message of the job class with the most consecutive failures, or `healthy`. */
  get worst(): Health {
    const { failures, lastFailure } = [...this.#reported.values()].sort((a, b) => b.failures - a.failures)[0] ?? healthy
    return { failures, lastFailure }
  }

  /** Records a failure, and returns the consecutive failures in the job's class. */
  failed(attempt: FailedAttempt, lastFailure: string): number {
    const jobClass = classOf(attempt.spec)
    const { count } = this.#streaks.extend(jobClass, attempt.ended)
    this.#reported.set(jobClass, { failures: count, lastFailure, until: attempt.ended + recursWithin(attempt) })
    return count
  }

  /**
   * Records a success, which ends its class's failures. Also stops reporting classes that the host no longer gets.
   * Their counts resume with their next failure.
   */
  succeeded(spec: JobSpec, now: number): void {
    this.#streaks.end(classOf(spec))
    for (const [jobClass, { until }] of this.#reported) {
      if (jobClass === classOf(spec) || until < now) this.#reported.delete(jobClass)
    }
  }
}
