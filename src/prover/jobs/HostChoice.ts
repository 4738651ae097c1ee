/**
 * Decides which jobs a host takes if an operator's hosts differ much in speed (ND-4). Pure. Times are in milliseconds.
 *
 * If every free host took the next job, a slow one would get the block at the tip, and all later proofs would wait for
 * it. So a slow host leaves jobs to faster ones, and a fast host takes over what a slow one would finish much later.
 *
 * Example: a rig needs 16 s for a block, and a farm 128 s. The rig is free, so the farm leaves block 1 to it. The farm
 * takes block 2. After 16 s the rig is done, and takes block 3 if that waits. If no job comes, it takes block 2 over.
 */
import { mostUsefulSlowness } from "../../domain/planning/OwnWorkers.ts"
import type { Capabilities, HostView, JobSpec } from "./Jobs.ts"
import { classOf, isMuchLonger, timesOf } from "./JobTimes.ts"

/** A job that is ready or running. */
export interface OpenJob extends Pick<JobSpec, "kind" | "priority" | "requires" | "size"> {
  /** The session that works on it, if any. */
  readonly holder: string | undefined
  /** The time since its attempt began, or else since it was submitted. */
  readonly age: number
  /** Its failed and lost attempts. */
  readonly troubles: number
}

export interface OtherHost extends Pick<HostView, "can" | "draining"> {
  readonly session: string
}

export interface FreeHost {
  readonly can: Capabilities
  /** For how long it has waited for a job. */
  readonly idleFor: number
}

/** After so many failures, speed no longer counts, because the fast host may be the one that cannot do the job. */
const mostTroubles = 2

/** A host waits for this part of a job's time before it takes one over. In a backlog, the next job comes sooner. */
const idlePart = 0.25

/** Whether a host can do a job. The claim in `Claims.ts` has the same conditions. */
export const canDo = (can: Capabilities, job: Pick<JobSpec, "requires" | "size">): boolean => {
  const { cores, memory, proofSystem } = job.requires
  return can.proofSystems.includes(proofSystem) && can.sizes.includes(job.size) && cores <= can.cores && memory <= can.memory
}

/** Whether a host has to choose. Among equals, it takes the most urgent jobs without a look at the others. */
export const mustChoose = ({ times = {} }: Capabilities, others: ReadonlyArray<HostView>): boolean =>
  others.some((other) =>
    Object.keys(times).some((jobClass) => {
      const both = timesOf({ times }, other.can, jobClass)
      return both === undefined ? other.running.length > 0 : isMuchLonger(Math.max(...both), Math.min(...both))
    })
  )

const takesOver = ({ can, idleFor }: FreeHost, holder: Capabilities, job: OpenJob): boolean => {
  const own = can.times?.[classOf(job)]
  if (own === undefined || job.troubles >= mostTroubles) return false
  const both = timesOf(holder, can, classOf(job))
  // An equal that is late has met a hard block. To begin again would only lose its work.
  if (both !== undefined && !isMuchLonger(...both)) return false
  const expected = both === undefined ? 0 : own * both[0] / both[1]
  // A job that is late is expected to need as long again.
  if (!isMuchLonger(Math.abs(expected - job.age), own)) return false
  return idleFor >= idlePart * own || job.priority > 0 || Math.max(expected, job.age) > mostUsefulSlowness * own
}

/** @param vacancies the free workers of each other host. One is booked if the job is left to it. */
const leaves = ({ can }: FreeHost, vacancies: Map<OtherHost, number>, job: OpenJob): boolean => {
  if (job.troubles >= mostTroubles) return false
  const faster = [...vacancies.keys()].flatMap((host) => {
    const [own = 0, its = 0] = timesOf(can, host.can, classOf(job)) ?? []
    // A job that has waited for as long as this host needs shows that the faster ones do not keep up.
    const counts = !host.draining && canDo(host.can, job) && isMuchLonger(own, its) && job.age < own
    return counts ? [{ host, slowness: own / its }] : []
  })
  const vacant = faster.find(({ host }) => vacancies.get(host)! > 0)?.host
  if (vacant === undefined) return faster.some(({ slowness }) => job.priority > 0 || slowness > mostUsefulSlowness)
  vacancies.set(vacant, vacancies.get(vacant)! - 1)
  return true
}

/** @param jobs the most urgent first. The result has the same order. */
export const chooseJobs = <J extends OpenJob>(me: FreeHost, others: ReadonlyArray<OtherHost>, jobs: ReadonlyArray<J>): ReadonlyArray<J> => {
  const held = Map.groupBy(jobs, ({ holder }) => holder)
  const vacancies = new Map(others.map((host) => {
    const { forUpdates = 0, slots } = host.can
    return [host, slots - forUpdates - (held.get(host.session)?.length ?? 0)]
  }))
  return jobs.filter((job) => {
    if (!canDo(me.can, job)) return false
    if (job.holder === undefined) return !leaves(me, vacancies, job)
    const holder = others.find(({ session }) => session === job.holder)
    return holder !== undefined && takesOver(me, holder.can, job)
  })
}
