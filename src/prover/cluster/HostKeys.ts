/**
 * Finds the hosts that lack the keys of an upgrade (ST-10) which other hosts have. The settler's alarms and `doctor`
 * know only their own host's keys, so a forgotten host would show only after the installation.
 */
import { Effect, Equal, Stream } from "effect"
import { L1, type L1Unavailable, systemIdOf } from "../../chains/l1/L1.ts"
import { findSystemId } from "../../chains/l1/upgrades/SystemIds.ts"
import type { Condition } from "../../domain/Condition.ts"
import type { Address, Bytes32 } from "../../domain/Hash.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { allSystems } from "../../proofs/ProofSystem.ts"
import { Jobs } from "../jobs/Jobs.ts"
import { proofSystemOf } from "../jobs/ProofJobs.ts"
import { ProvingHost } from "../jobs/ProvingWorker.ts"
import { onUpgradeStateChange, type UpgradeState } from "../roles/settler/UpgradeWatch.ts"
import { SettlerOptions } from "../roles/settler/SettlerOptions.ts"

interface Host {
  readonly name: string
  /** Its proof systems with their keys, as jobs identify them. */
  readonly systems: ReadonlyArray<string>
}

/**
 * Lists the hosts that have no keys for the active contract, or for `successor`. Returns none if all hosts lack them,
 * because the node as a whole has alarms for that.
 */
const hostsWithoutKeys = Effect.fnUntraced(function*(
  hosts: ReadonlyArray<Host>,
  successor?: Address
): Effect.fn.Return<ReadonlyArray<string>, L1Unavailable, L1> {
  const l1 = yield* L1
  const taken = yield* Effect.filter(new Set(hosts.flatMap(({ systems }) => systems)), (system) => {
    const colon = system.lastIndexOf(":")
    const takes = (id: number) => l1.takesProofs(id, system.slice(colon + 1) as Bytes32, successor)
    return Effect.map(findSystemId(systemIdOf(l1, system.slice(0, colon)), takes), (id) => id !== undefined)
  })
  if (taken.length === 0) return []
  return hosts.filter(({ systems }) => !systems.some((each) => taken.includes(each))).map(({ name }) => name)
})

/**
 * Raises `HostLacksKeys` for this control host and for each proving host that lacks an upgrade's keys. Runs for ever.
 */
export const watchHostKeys = Effect.gen(function*() {
  const withL1 = Effect.provideService(L1, yield* L1)
  const alarms = yield* Alarms
  const { parameters } = yield* SettlerOptions
  const own: Host = { name: (yield* ProvingHost).name, systems: (yield* allSystems).map(proofSystemOf) }
  const look = Effect.fnUntraced(function*(hosts: ReadonlyArray<Host>, { predecessors, successor }: UpgradeState) {
    const now = predecessors === 0 ? [] : yield* hostsWithoutKeys(hosts)
    const next = successor === null ? [] : yield* hostsWithoutKeys(hosts, successor.contract)
    const found = [...new Set([...now, ...next])].map((host): Condition => ({ _tag: "HostLacksKeys", host }))
    yield* alarms.observe("the hosts' keys", found)
  }, withL1)
  yield* (yield* Jobs).changes.pipe(
    Stream.map(({ hosts }) => hosts.map(({ can, name }): Host => ({ name, systems: can.proofSystems }))),
    Stream.changesWith((left, right) => Equal.equals(left, right)),
    Stream.switchMap((hosts) =>
      Stream.fromEffect(onUpgradeStateChange(parameters, (office) => look([own, ...hosts], office)))
    ),
    Stream.runDrain
  )
})
