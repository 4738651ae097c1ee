/**
 * Decides which jobs a host takes if an operator's hosts differ much in speed, or one fails (ND-4). Pure. Times are in
 * milliseconds.
 *
 * If every free host took the next job, a slow one would get the block at the tip, and all later proofs would wait for
 * it. So a slow host leaves jobs to faster ones, and a fast host takes over what a slow one would finish much later.
 *
 * Example: a rig needs 16 s for a block, and a farm 128 s. The rig is free, so the farm leaves block 1 to it. The farm
 * takes block 2. After 16 s the rig is done, and takes block 3 if that waits. If no job comes, it takes block 2 over.
 *
 * A new host counts as fast until it has been timed, and a host that slows down counts as slow after four jobs.
 *
 * A merge or a final proof waits for a fast host, even for a busy one. Any host may begin a job that has failed twice,
 * or that has waited for as long as that host needs. A fast host takes a job over only if the rest would last over
 * twice as long as the fast host needs for all of it.
 */
import type { Dependency } from "../../domain/conditions/Dependencies.ts"
import type { Capabilities, HostView, JobSpec } from "./Jobs.ts"
import { blockTimeOf, classOf, isMuchLonger, timesOf } from "./JobTimes.ts"

/** A job that is ready or running. */
export interface OpenJob extends Pick<JobSpec, "kind" | "priority" | "requires" | "size"> {
  /** The session that works on it, if any. */
  readonly holder: string | undefined
  /** The time since its attempt began, or else since it was submitted. */
  readonly age: number
  /** Its failed and lost attempts. */
  readonly troubles: number
  /** By session, its attempts that failed or were returned. */
  readonly failures?: ReadonlyMap<string, number>
  /** The same without the returned ones. */
  readonly ownFailures?: ReadonlyMap<string, number>
}

export interface OtherHost extends Pick<HostView, "can" | "draining"> {
  readonly session: string
}

export interface FreeHost {
  readonly session: string
  readonly can: Capabilities
  /** See {@link freeWorkers}. */
  readonly free: number
  /** For how long a worker has waited for a job. */
  readonly idleFor: number
}

/** After how many failures of a job speed no longer counts, because the fast host may be the one that cannot do it. */
const maxTroubles = 2

/** A host waits for this part of a job's time before it takes one over. In a backlog, the next job comes sooner. */
const idlePart = 0.25

/** After how many multiples of a host's own time it takes over a running job, even in a backlog. */
const takeOverFactor = 10

const isFinalProofJob = ({ kind }: Pick<JobSpec, "kind">): boolean => kind === "submission"

/**
 * Counts a host's free workers. The slot that is reserved for final proofs is not one, because any other job in it
 * would only wait.
 */
export const freeWorkers = (
  { forUpdates = 0, slots }: Capabilities,
  held: ReadonlyArray<Pick<JobSpec, "kind">>
): number =>
  slots - Math.max(forUpdates, held.filter(isFinalProofJob).length) - held.filter((job) => !isFinalProofJob(job)).length

export type Requirements = Pick<JobSpec, "kind" | "requires" | "size">

/** The MiB that a job needs on a host. */
export const memoryOn = ({ memoryFor }: Capabilities, { kind, requires }: Requirements): number =>
  memoryFor?.[requires.proofSystem]?.[kind] ?? requires.memory

/** Whether a host can do a job. The claim in `Leasing.ts` has the same conditions. */
export const canDo = (can: Capabilities, job: Requirements): boolean => {
  const { cores, proofSystem } = job.requires
  return can.proofSystems.includes(proofSystem) && can.sizes.includes(job.size) && cores <= can.cores &&
    memoryOn(can, job) <= can.memory
}

type Peer = Pick<HostView, "can" | "draining">

/** Whether a host takes proving jobs: it is not draining, and has a slot that is not reserved for final proofs. */
const proves = ({ can, draining }: Peer): boolean => !draining && freeWorkers(can, []) > 0

/** Whether a job needs a dependency. All need the proving service, and only a block needs a witness file. */
const needs = ({ kind }: Pick<JobSpec, "kind">, dependency: string): boolean =>
  kind === "block" || dependency === "the proving service" satisfies Dependency

/** Whether a host lacks a dependency that the job needs. */
const isHeldUp = ({ lacks = [] }: Pick<Capabilities, "lacks">, job: Pick<JobSpec, "kind">): boolean =>
  lacks.some((dependency) => needs(job, dependency))

/** Whether a host leaves a job to the others, because it lacks something for it. If they all do, it takes the job. */
export const standsAside = (
  can: Pick<Capabilities, "lacks">,
  others: ReadonlyArray<Peer>,
  job: Pick<JobSpec, "kind" | "requires" | "size">
): boolean =>
  isHeldUp(can, job) && others.some((other) => proves(other) && canDo(other.can, job) && !isHeldUp(other.can, job))

/** Whether a job should still be left to a host that has failed at it `failures` times. */
export const isWorthATry = (failures: number = 0): boolean => failures < maxTroubles

/** The number of other hosts that can do all that one can, lack nothing, and are not among the `failing` ones. */
export const standIns = (
  own: string,
  hosts: ReadonlyArray<HostView>,
  failing: ReadonlyArray<string | undefined>
): number => {
  const { proofSystems = [], sizes = [] } = hosts.find(({ name }) => name === own)?.can ?? {}
  return hosts.filter((host) =>
    host.name !== own && !failing.includes(host.name) && proves(host) && !host.can.lacks?.length &&
    sizes.every((size) => host.can.sizes.includes(size)) &&
    proofSystems.every((system) => host.can.proofSystems.includes(system))
  ).length
}

/** The hosts without those that stand aside. */
export const workingHosts = (hosts: ReadonlyArray<HostView>): ReadonlyArray<HostView> =>
  hosts.filter(({ can, name }) => !can.lacks?.length || standIns(name, hosts, []) === 0)

/**
 * What a host can begin at once: its free workers, and whether it has room for a final proof. A job beyond that would
 * wait in it, while another host may be free.
 */
export interface Room {
  readonly workers: number
  readonly forL1: boolean
}

/** Returns a host's free workers, and whether it can begin another final proof, given the jobs that it holds. */
export const roomOf = (can: Capabilities, held: ReadonlyArray<Pick<JobSpec, "kind">>): Room => ({
  workers: freeWorkers(can, held),
  forL1: held.filter(isFinalProofJob).length < (can.forUpdates || Infinity)
})

/**
 * Whether a host must compare itself with the others before it takes a job. Among equal hosts, it just takes the most
 * urgent ones.
 */
export const mustChoose = ({ lacks = [], times = {} }: Capabilities, others: ReadonlyArray<HostView>): boolean =>
  lacks.length > 0 || others.some((other) =>
    Object.keys(times).some((jobClass) => {
      const both = timesOf({ times }, other.can, jobClass)
      return both === undefined ? other.running.length > 0 : isMuchLonger(Math.max(...both), Math.min(...both))
    })
  )

/** Whether a free host should take over a job that a much slower host is running. */
const takesOver = ({ can, idleFor }: FreeHost, holder: Capabilities, job: OpenJob): boolean => {
  const both = timesOf(holder, can, classOf(job))
  // An equal that is late has met a hard block. To begin again would only lose its work.
  if (job.troubles >= maxTroubles || (both !== undefined && !isMuchLonger(...both))) return false
  const timed = can.times?.[classOf(job)]
  const own = timed ?? blockTimeOf(can)
  if (own === 0) return false
  const holdsUp = job.age > takeOverFactor * own
  const isWanted = holdsUp || job.priority > 0 || idleFor >= idlePart * own
  if (timed === undefined) return both === undefined ? holdsUp : isWanted
  // A job that is late is expected to need as long again.
  const rest = Math.abs((both === undefined ? 0 : own * both[0] / both[1]) - job.age)
  return isWanted && isMuchLonger(rest, own)
}

/**
 * Whether a free host leaves a job to a much faster one.
 *
 * @param vacancies the free workers of each other host. One is booked if the job is left to it.
 */
const leaves = ({ can }: FreeHost, vacancies: Map<OtherHost, number>, job: OpenJob): boolean => {
  if (job.troubles >= maxTroubles) return false
  const faster = [...vacancies.keys()].filter((host) => {
    const [own = 0, its = 0] = timesOf(can, host.can, classOf(job)) ?? []
    if (host.draining || isHeldUp(host.can, job) || !canDo(host.can, job) || !isMuchLonger(own, its)) return false
    // A job that has waited for as long as this host needs shows that the faster ones do not keep up.
    return job.age < own / its * (host.can.times?.[classOf(job)] ?? its)
  })
  const vacant = faster.find((host) => vacancies.get(host)! > 0)
  if (vacant === undefined) return faster.length > 0 && job.priority > 0
  vacancies.set(vacant, vacancies.get(vacant)! - 1)
  return true
}

/** Returns the hosts that have not yet failed at a job too often to try it again. */
const promisingFor = (job: OpenJob, hosts: ReadonlyArray<OtherHost>): ReadonlyArray<OtherHost> =>
  hosts.filter(({ session }) => isWorthATry(job.ownFailures?.get(session)))

/**
 * Whether this host has failed at a job at least twice, and more often than another that could do it. A broken host is
 * always free, so it would use up the job's attempts.
 */
const failsMore = ({ can, session }: FreeHost, others: ReadonlyArray<OtherHost>, job: OpenJob): boolean => {
  const own = job.failures?.get(session) ?? 0
  const doesBetter = (other: OtherHost): boolean =>
    proves(other) && canDo(other.can, job) &&
    !standsAside(other.can, promisingFor(job, [{ can, session, draining: false }, ...others]), job) &&
    (job.failures?.get(other.session) ?? 0) < own
  return own >= maxTroubles && others.some(doesBetter)
}

/**
 * Chooses the jobs that a free host should begin or take over.
 *
 * @param jobs the most urgent first. The result has the same order.
 */
export const chooseJobs = <J extends OpenJob>(
  me: FreeHost,
  others: ReadonlyArray<OtherHost>,
  jobs: ReadonlyArray<J>
): ReadonlyArray<J> => {
  const held = Map.groupBy(jobs, ({ holder }) => holder)
  const vacancies = new Map(others.map((host) => [host, freeWorkers(host.can, held.get(host.session) ?? [])]))
  const isChosen = (job: J): boolean => {
    if (standsAside(me.can, promisingFor(job, others), job) || failsMore(me, others, job)) return false
    if (job.holder === undefined) return !leaves(me, vacancies, job)
    const holder = others.find(({ session }) => session === job.holder)
    return holder !== undefined && takesOver(me, holder.can, job)
  }
  let { free } = me
  return jobs.filter((job) => canDo(me.can, job) && isChosen(job) && (isFinalProofJob(job) || free-- > 0))
}
