/**
 * The prover pool's status: its hosts and jobs.
 */
import { Option, Schema } from "effect"
import { BlockNumber } from "../../../domain/Amount.ts"
import { Idle } from "../../../domain/planning/Idle.ts"
import { type JobsView } from "../../jobs/Jobs.ts"
import { aboutOf, ProofJobKind } from "../../jobs/ProofJobs.ts"
import { workingHosts } from "../../jobs/HostChoice.ts"
import { HostSpeed, hostSpeeds } from "./HostSpeeds.ts"
import { slowHosts } from "./SlowHosts.ts"

/** A proof that is being made. */
export const RunningProof = Schema.Struct({
  kind: ProofJobKind,
  /** The last block to prove, or the block whose ancestry to prove. */
  block: BlockNumber,
  host: Schema.String,
  stage: Schema.String,
  /** From 0 to 1. */
  fraction: Schema.Finite,
  /** Milliseconds since 1970. */
  since: Schema.Finite
})
export type RunningProof = typeof RunningProof.Type

export class PoolStatus extends Schema.Class<PoolStatus>("lignum/PoolStatus")({
  /** Number of concurrent proofs on all hosts that accept jobs, without the slots that are reserved for updates. */
  capacity: Schema.Int,
  hosts: Schema.Array(
    Schema.Struct({
      name: Schema.String,
      slots: Schema.Int,
      forUpdates: Schema.optionalKey(Schema.Int),
      draining: Schema.Boolean
    })
  ),
  /** The hosts that need much longer for a block than the fastest. Absent if there is none. */
  slower: Schema.optionalKey(Schema.Array(
    Schema.Struct({
      name: Schema.String,
      workers: Schema.Int,
      busy: Schema.Int,
      pace: Schema.Finite,
      slowness: Schema.Finite
    })
  )),
  /** For each host and proof system. */
  speeds: Schema.Array(HostSpeed),
  running: Schema.Array(RunningProof),
  /** Jobs that wait for a host. */
  waiting: Schema.Int,
  /** Quarantined jobs, which the node tries again every few minutes while it needs them (ND-4). */
  quarantined: Schema.Int,
  /** Why a host is idle, or `null` while all are busy (ND-5). */
  idle: Schema.NullOr(Idle)
}) {}

/** Returns why the pool is idle: it has no host, all hosts are draining, or no job waits. */
const whyIdle = ({ hosts }: JobsView): Idle =>
  hosts.length === 0
    ? { _tag: "NoHost" }
    : hosts.every(({ draining }) => draining)
    ? { _tag: "HostsStopping" }
    : { _tag: "NothingWaits" }

/** The proofs that the hosts work on. */
export const runningProofs = ({ hosts }: JobsView): ReadonlyArray<RunningProof> =>
  hosts.flatMap(({ name, running }) =>
    running.flatMap(({ fraction, job, since, stage }) =>
      Option.toArray(
        Option.map(aboutOf(job), ({ block, kind }) => ({
          kind,
          block: block.number,
          host: name,
          stage,
          fraction,
          since
        }))
      )
    )
  )

/**
 * Converts the jobs' view to the pool's status.
 *
 * @param system the proof system in use. Hosts without its keys add no capacity, unless that would hide the jobs that
 *   no host can do.
 */
export const statusOf = (view: JobsView, system: string): PoolStatus => {
  const { counts, hosts } = view
  const working = workingHosts(hosts)
  const able = working.filter(({ can }) => can.proofSystems.includes(system))
  const capacity = (able.length > 0 ? able : working).reduce(
    (sum, { can, draining }) => sum + (draining ? 0 : can.slots - (can.forUpdates ?? 0)),
    0
  )
  const slower = slowHosts(hosts, system)
  return new PoolStatus({
    capacity,
    ...slower.length > 0 && { slower },
    hosts: hosts.map(({ can: { forUpdates = 0, slots }, draining, name }) => ({
      name,
      slots,
      ...(forUpdates > 0 && { forUpdates }),
      draining
    })),
    speeds: hostSpeeds(working),
    running: runningProofs(view),
    waiting: counts.ready,
    quarantined: counts.quarantined,
    idle: counts.running < capacity || capacity === 0 ? whyIdle(view) : null
  })
}
