/**
 * One host of a cluster: the product's worker, control roles, leases, shared alarms and hand-over.
 *
 * As in `../Hosts.ts`, SQLite stands in for Postgres, calls in memory for sockets, and `Placement.ts` for the shards.
 */
import { Context, Duration, Effect, Layer, Scope, Stream } from "effect"
import { Sharding } from "effect/cluster"
import { Workers } from "../../../../bench/cluster/Workers.ts"
import { L1 } from "../../../../src/chains/l1/L1.ts"
import { CertificateCheck } from "../../../../src/chains/l1/RollupView.ts"
import { LedgerSource } from "../../../../src/chains/ledger/LedgerSource.ts"
import { checkCertificate } from "../../../../src/laboratory/ModelCertificates.ts"
import { proofsOf } from "../../../../src/laboratory/Simulation.ts"
import { supervision } from "../../../../src/platform/process/Loops.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { Purse } from "../../../../src/proofs/Purse.ts"
import { witnessFile, WitnessFiles } from "../../../../src/proofs/WitnessFile.ts"
import { keepWatching } from "../../../../src/prover/checks/BackgroundChecks.ts"
import { RoleHolders } from "../../../../src/prover/cluster/ClusterTransport.ts"
import { ControlHost } from "../../../../src/prover/cluster/ControlRoles.ts"
import { RoleStatus } from "../../../../src/prover/cluster/RoleStatus.ts"
import * as SharedAlarms from "../../../../src/prover/cluster/SharedAlarms.ts"
import { startControl, startWorker, watchHost } from "../../../../src/prover/cluster/startHost.ts"
import { ProvingHost } from "../../../../src/prover/jobs/ProvingWorker.ts"
import { openTables } from "../../../../src/prover/node/EmbeddedStore.ts"
import { Purchases } from "../../../../src/prover/store/Purchases.ts"
import { RoleLeases } from "../../../../src/prover/store/RoleLeases.ts"
import { aroundWork, prices } from "../Service.ts"
import { controls, proves } from "./Plan.ts"
import { Routes } from "./Routes.ts"

export const hostName = (place: number): string => `host-${place}`

/** A proof takes longer than the ledger needs for a block, so that jobs are often under way when a fault begins. */
export const proofsIn = ({ merges, seed, workers }) => ({
  seed,
  capacity: workers,
  jitter: 0.3,
  blockTime: () => Duration.seconds(50),
  ...merges && { system: "ultrahonk", mergeTime: Duration.seconds(10), submissionTime: Duration.seconds(25) }
})

/**
 * A prover whose blocks have witness files. It tells the run's `deeds` of each order, and of each block that it begins.
 */
const programsOf = ({ deeds, plan }, routes: Routes) => (model) =>
  aroundWork(model, (kind, header, proving) =>
    Effect.scoped(Effect.gen(function*() {
      if (header !== undefined) yield* witnessFile({ header, file: { size: 1 } })
      if (plan.buys) yield* routes.service
      const purse = yield* Purse
      if (plan.buys && purse.latest() === undefined) {
        yield* purse.buy("an order", prices[kind])
        if (header !== undefined) deeds.once(`buys block ${header.number}`)
      }
      if (header !== undefined) deeds.once(`begins block ${header.number}`)
      return yield* proving
    })))

export const startHost = Effect.fnUntraced(function*(run, { operator, placement, purchases }, place: number) {
  const { deeds, plan } = run
  const name = hostName(place)
  const kind = plan.hosts[place]
  const routes = new Routes(run, place)
  const workers = new Workers(plan.workers)
  const programs = (model) => workers.around(programsOf(run, routes)(model))
  const machine = Context.merge(operator.ports, yield* proofsOf({ name, programs, proofs: proofsIn(plan) })).pipe(
    // The hosts share the database, and no service that is built on it.
    Context.add(Layer.CurrentMemoMap, Layer.makeMemoMapUnsafe()),
    Context.add(Scope.Scope, yield* Effect.scope),
    Context.add(Purchases, purchases),
    Context.add(L1, routes.l1(deeds.watching(Context.get(operator.ports, L1)))),
    Context.add(LedgerSource, routes.ledger(Context.get(operator.ports, LedgerSource))),
    Context.add(WitnessFiles, routes.fetchFile),
    Context.add(CertificateCheck, checkCertificate),
    Context.add(ProvingHost, { name, sizes: ["small", "big"], cores: 2, memory: 1_000_000 }),
    Context.add(ControlHost, { name, address: { host: name, port: 1 }, supervision }),
    Context.add(RoleStatus, { show: () => Effect.void, changes: Stream.never })
  )
  const shared = Layer.mergeAll(SharedAlarms.layer(name), Layer.provideMerge(RoleHolders.layer, RoleLeases.layer))
  const opened = Context.merge(machine, yield* Effect.provideContext(Layer.build(shared), machine))
  const ports = Context.merge(opened, yield* Effect.provideContext(openTables, opened))
  yield* Effect.provideContext(watchHost, ports)
  if (proves(kind)) yield* Effect.provideContext(startWorker(0), ports)
  if (controls(kind)) {
    const { probes } = routes
    const joined = Context.add(ports, Sharding.Sharding, yield* placement.join(place))
    yield* Effect.provideContext(startControl({ ports: Context.empty(), probes }), joined)
    yield* Effect.forkScoped(
      Effect.provideContext(keepWatching({ subject: "the peers", look: probes["its peers"] }), ports)
    )
  }
  return { name, kind, place, workers, alarms: Context.get(ports, Alarms), leases: Context.get(ports, RoleLeases) }
}, (starting, _run, _operator, place) => Effect.annotateLogs(starting, { node: hostName(place) }))
