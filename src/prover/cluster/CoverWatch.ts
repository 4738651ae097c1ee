/**
 * Finds the outages of this host for which other hosts stand in. Their alarms are then only warnings (ND-5).
 */
import { Effect, Option, Schedule, Stream } from "effect"
import type { Alarm } from "../../domain/Alarm.ts"
import { type Dependency, outageIn } from "../../domain/conditions/Dependencies.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { standIns } from "../jobs/HostChoice.ts"
import { Jobs, type HostView } from "../jobs/Jobs.ts"
import { ProvingHost } from "../jobs/ProvingWorker.ts"
import { failingIn } from "../roles/pool/WorkerAlarm.ts"
import { roleNames } from "../rpc/RoleTransport.ts"
import { RoleLeases } from "../store/RoleLeases.ts"
import { type Dependencies, lacksOf, roleNeeds } from "./Relief.ts"
import { MarkOutages } from "./SharedAlarms.ts"

const interval = "5 seconds"

/**
 * Whether a host's outage delays jobs that no other host can do. A worker needs the ledger only for witness files, and
 * reports when it waits for one.
 */
const holdsUpJobs = (
  host: string,
  dependency: Dependency,
  hosts: ReadonlyArray<HostView>,
  alarms: ReadonlyArray<Alarm>
): boolean => {
  const can = hosts.find(({ name }) => name === host)?.can
  const isNeeded = dependency === "its disk" || dependency === "the proving service" || can?.lacks?.includes(dependency)
  const failing = alarms.flatMap((alarm) =>
    outageIn(alarm.cause) === "the proving service" ? alarm.hosts ?? [] : failingIn(alarm)
  )
  return isNeeded === true && (can?.isStuck === true || standIns(host, hosts, failing) === 0)
}

/** Lists the dependencies that a host lacks, but that none of its roles needs and that delay no job. */
const coveredOutages = Effect.fnUntraced(function*(
  host: string,
  alarms: ReadonlyArray<Alarm>
): Effect.fn.Return<Dependencies, never, Jobs | RoleLeases> {
  const leases = yield* RoleLeases
  const hosts = Option.getOrUndefined(yield* Stream.runHead((yield* Jobs).changes))?.hosts ?? []
  const held = yield* Effect.filter(
    roleNames,
    (role) => Effect.map(leases.holder(role), Option.exists((by) => by.host === host))
  )
  const needed = held.flatMap((role) => roleNeeds[role])
  return lacksOf(host, alarms).filter((each) => !needed.includes(each) && !holdsUpJobs(host, each, hosts, alarms))
})

/**
 * Marks this host's alarms as covered while other hosts do its work. Runs for ever, and reads the database only while
 * the host lacks something.
 */
export const watchCover: Effect.Effect<void, never, Alarms | Jobs | RoleLeases> = Effect.gen(function*() {
  const { name } = yield* ProvingHost
  const mark = yield* MarkOutages
  const coverDuring = (alarms: ReadonlyArray<Alarm>): Stream.Stream<Dependencies, never, Jobs | RoleLeases> =>
    lacksOf(name, alarms).length === 0
      ? Stream.succeed([])
      : Stream.fromEffectSchedule(coveredOutages(name, alarms), Schedule.spaced(interval))
  yield* (yield* Alarms).changes.pipe(
    Stream.switchMap(coverDuring),
    Stream.changes,
    Stream.runForEach((covered) => mark("isCovered", covered))
  )
})
