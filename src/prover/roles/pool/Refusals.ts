/**
 * Decides when a proof for L1 that L1 refuses is made again.
 *
 * For most proof systems only L1 can verify such a proof, and its answer comes through a provider.
 * A provider that lies, or that allows too little gas, gives the same answer as a wrong proof. So
 * one refusal deletes nothing. The refusals must last as long as it took to make the proof: then a
 * provider's fault at most doubles the delay. The wait also doubles with each new proof.
 */
import { pauseAfter } from "../../../platform/telemetry/Retry.ts"
import type { JobId } from "../../jobs/Jobs.ts"

/** In milliseconds. */
const patience = { first: 5_000, longest: 8 * 60_000 } as const

/** After so many milliseconds without a refusal, the next one counts as the first. */
const remembered = 6 * 3_600_000

interface Refused {
  /** When L1 first refused the job's present output. Undefined after that output was deleted. */
  since: number | undefined
  last: number
  /** The number of outputs that L1 has refused, with the present one. */
  outputs: number
}

export class Refusals {
  readonly #jobs = new Map<JobId, Refused>()

  /**
   * Notes a refusal. Returns whether the job's output is to be deleted now.
   *
   * @param cost the milliseconds that it took to make the output
   */
  note(job: JobId, cost: number, now: number): boolean {
    for (const [id, { last }] of this.#jobs) if (now - last > remembered) this.#jobs.delete(id)
    const refused = this.#jobs.get(job) ?? { since: undefined, last: now, outputs: 1 }
    this.#jobs.set(job, refused)
    refused.last = now
    refused.since ??= now
    const wait = Math.min(Math.max(cost, pauseAfter(patience, refused.outputs)), patience.longest)
    if (now - refused.since < wait) return false
    refused.since = undefined
    refused.outputs++
    return true
  }
}
