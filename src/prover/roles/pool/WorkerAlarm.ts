/**
 * The alarms about workers: there is none, or a host fails at every proof of one kind.
 * Whether that stops settlement depends on the operator's other hosts.
 */
import { Effect, Stream } from "effect"
import type { Alarm } from "../../../domain/Alarm.ts"
import type { Condition } from "../../../domain/Condition.ts"
import type { PlannerView } from "../../../domain/planning/PlannerView.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { freeWorkers, standIns } from "../../jobs/HostChoice.ts"
import { Jobs, type JobsView } from "../../jobs/Jobs.ts"
import { ProvingHost, type WorkerStatus } from "../../jobs/ProvingWorker.ts"

/** Failures in a row after which the operator is told that this host cannot prove. */
const failuresToAlarm = 5

/**
 * Returns the hosts that a `ProverFailing` alarm is about. A cluster merges the same alarm of several hosts into one,
 * with the facts of the first.
 */
export const failingIn = ({ cause, hosts }: Alarm): ReadonlyArray<string | undefined> => {
  return cause._tag === "ProverFailing" ? hosts ?? [cause.host] : []
}

export const hasWorkers = ({ hosts }: JobsView): boolean =>
  hosts.some(({ can, draining }) => !draining && freeWorkers(can, []) > 0)

/**
 * Returns `NoWorkers` if blocks wait and no host can prove. A host with 0 workers relies on its peers on purpose, so it
 * gets no alarm while they work.
 */
export const lackOfWorkers = (view: JobsView, { elsewhere, head, provenTo }: PlannerView): Condition | undefined => {
  const hosts = view.hosts.filter(({ draining }) => !draining).length
  const reliesOnPeers = hosts > 0 && elsewhere.length > 0
  return hasWorkers(view) || reliesOnPeers || head.number <= provenTo.number ? undefined : { _tag: "NoWorkers", hosts }
}

/** Raises `ProverFailing` while this host's worker has failed at least five times in a row. */
export const watchWorker = Effect.fnUntraced(function*(
  statuses: Stream.Stream<WorkerStatus>
): Effect.fn.Return<void, never, Alarms | Jobs> {
  const alarms = yield* Alarms
  const jobs = yield* Jobs
  const { name: host } = yield* ProvingHost
  const seenIn = ({ failures, lastFailure: failure }: WorkerStatus): Stream.Stream<Condition | undefined> => {
    if (failures < failuresToAlarm) return Stream.succeed(undefined)
    const count = ({ hosts }: JobsView, on: ReadonlyArray<Alarm>): number =>
      standIns(host, hosts, on.flatMap(failingIn))
    const others = Stream.changes(Stream.zipLatestWith(jobs.changes, alarms.changes, count))
    return Stream.map(others, (others) => ({ _tag: "ProverFailing", failures, failure, host, others }))
  }
  yield* statuses.pipe(
    Stream.changesWith((one, other) => one.failures === other.failures),
    Stream.switchMap(seenIn),
    Stream.runForEach((seen) => alarms.observe("the worker", seen))
  )
})
