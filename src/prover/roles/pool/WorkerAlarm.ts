/**
 * Raises the alarm of a host that fails at every proof. Whether that stops settlement depends on the operator's other hosts.
 */
import { Effect, Stream } from "effect"
import type { Alarm } from "../../../domain/Alarm.ts"
import type { Condition } from "../../../domain/Condition.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { Jobs, type JobsView } from "../../jobs/Jobs.ts"
import { ProvingHost, type WorkerStatus } from "../../jobs/ProvingWorker.ts"

/** Failures in a row after which the operator is told that this host cannot prove. */
const failuresToAlarm = 5

/** A cluster shows the same alarm of several hosts as one, with the facts of the first. */
const failingIn = ({ cause, hosts }: Alarm): ReadonlyArray<string | undefined> => {
  return cause._tag === "ProverFailing" ? hosts ?? [cause.host] : []
}

/** The hosts that can do all that this one can, and have not failed in the same way. */
const standIns = (own: string, { hosts }: JobsView, alarms: ReadonlyArray<Alarm>): number => {
  const failing = new Set([own, ...alarms.flatMap(failingIn)])
  const { proofSystems = [], sizes = [] } = hosts.find(({ name }) => name === own)?.can ?? {}
  return hosts.filter(({ can, draining, name }) =>
    !failing.has(name) && !draining && sizes.every((size) => can.sizes.includes(size)) &&
    proofSystems.every((system) => can.proofSystems.includes(system))
  ).length
}

export const watchWorker = Effect.fnUntraced(function*(
  statuses: Stream.Stream<WorkerStatus>
): Effect.fn.Return<void, never, Alarms | Jobs> {
  const alarms = yield* Alarms
  const jobs = yield* Jobs
  const { name: host } = yield* ProvingHost
  const seenIn = ({ failures, lastFailure: failure }: WorkerStatus): Stream.Stream<Condition | undefined> => {
    if (failures < failuresToAlarm) return failures === 0 ? Stream.succeed(undefined) : Stream.empty
    const others = Stream.changes(Stream.zipLatestWith(jobs.changes, alarms.changes, (view, on) => standIns(host, view, on)))
    return Stream.map(others, (count) => ({ _tag: "ProverFailing", failures, failure, host, others: count }))
  }
  yield* statuses.pipe(
    Stream.changesWith((one, other) => one.failures === other.failures),
    Stream.switchMap(seenIn),
    Stream.runForEach((seen) => alarms.observe("the worker", seen))
  )
})
