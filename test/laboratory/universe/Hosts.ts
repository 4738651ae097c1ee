/**
 * An operator with two hosts. Each has its own prover, L1 connection, view of the rollup and alarms, and may run any
 * role under the product's leases and fences.
 *
 * Three parts are stand-ins: one SQLite database for Postgres, calls in memory for the sockets between the hosts, and
 * `Placement.ts` for the cluster.
 */
import { Context, Effect, Layer, Ref, Scope, Stream } from "effect"
import { Sharding } from "effect/cluster"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { CertificateCheck } from "../../../src/chains/l1/RollupView.ts"
import { checkCertificate } from "../../../src/laboratory/ModelCertificates.ts"
import { layer as gossipLayer, type MemoryNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { ModelProver } from "../../../src/laboratory/ModelProofs.ts"
import { makeProcessAlarms } from "../../../src/laboratory/ProcessAlarms.ts"
import { makeCrashes } from "../../../src/laboratory/RoleCrashes.ts"
import { type Operator, type OperatorOptions, proofsOf } from "../../../src/laboratory/Simulation.ts"
import { alarmed, supervision } from "../../../src/platform/process/Loops.ts"
import { type ChildStatus, supervise } from "../../../src/platform/process/Supervisor.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { RoleHolders } from "../../../src/prover/cluster/ClusterTransport.ts"
import { ControlHost, controlRole } from "../../../src/prover/cluster/ControlRoles.ts"
import { RoleStatus } from "../../../src/prover/cluster/RoleStatus.ts"
import { LeaseTerms } from "../../../src/prover/jobs/Jobs.ts"
import { ProvingHost } from "../../../src/prover/jobs/ProvingWorker.ts"
import { openTables } from "../../../src/prover/node/EmbeddedStore.ts"
import { watchDatabase } from "../../../src/prover/node/Outages.ts"
import {
  type NodeChild,
  provingWorker,
  roleChildren,
  buildRoleDependencies
} from "../../../src/prover/node/ProverNode.ts"
import { Purchases } from "../../../src/prover/store/Purchases.ts"
import { RoleLeases } from "../../../src/prover/store/RoleLeases.ts"
import type { Machines } from "./Machines.ts"
import type { Placement } from "./Placement.ts"

/** As on Postgres, an idle host sends heartbeats. Otherwise the other host would take it for dead. */
const terms = { heartbeat: 30_000, expiry: 180_000, isShared: true }

/** One process of an operator. */
export interface Host {
  readonly alarms: Alarms["Service"]
  /** Runs the process until the scope closes. */
  readonly run: Effect.Effect<void, never, MemoryNetwork | Scope.Scope>
  readonly crash: Operator["crash"]
  /** The roles that the present process has run. */
  readonly roles: Effect.Effect<ReadonlyArray<ChildStatus>>
}

export interface HostParts {
  readonly operator: Operator
  readonly options: OperatorOptions
  readonly machines: Machines
  readonly placement: Placement
  readonly place: number
  readonly connect: (model: L1["Service"], alarms: Alarms["Service"]) => L1["Service"]
}

/** As on a real host, the network of other provers is built together with the proof exchange. */
const withGossip = (child: NodeChild, gossip: ReturnType<typeof gossipLayer>) =>
  child.name === "proof-exchange"
    ? { ...child, start: Effect.flatMap(Layer.build(gossip), (built) => Effect.provideContext(child.start, built)) }
    : child

/** Starts what `startHost` does. */
const startRoles = Effect.fnUntraced(function*(name: string, crashable: (child: NodeChild) => NodeChild) {
  yield* watchDatabase
  yield* supervise([provingWorker()], alarmed(yield* Alarms))
  const surroundings = Context.merge(yield* Layer.build(RoleHolders.layer), yield* buildRoleDependencies)
  for (const child of roleChildren) {
    const role = controlRole(withGossip(crashable(child), gossipLayer(name)))
    yield* Effect.provideContext(Layer.build(role), surroundings)
  }
})

export const makeHost = Effect.fnUntraced(function*(
  { connect, machines, operator, options, place, placement }: HostParts
): Effect.fn.Return<Host, never, Scope.Scope> {
  const name = `${operator.name}/${place}`
  const { alarms, forget } = yield* makeProcessAlarms
  const { crash, crashable } = yield* makeCrashes
  const proofs = yield* proofsOf(options)
  yield* Ref.set(Context.get(proofs, ModelProver).failure, machines.end)
  const leases = yield* Effect.provideContext(Layer.build(RoleLeases.layer), operator.ports)
  const roles = new Map<string, ChildStatus>()
  const status = RoleStatus.of({
    show: (_, role) => Effect.sync(() => void roles.set(role.name, role)),
    changes: Stream.never
  })

  const run = Effect.gen(function*() {
    roles.clear()
    yield* Effect.addFinalizer(() => forget)
    const ports = Context.mergeAll(operator.ports, proofs, leases).pipe(
      // The hosts share the database, and no service that is built on it.
      Context.add(Layer.CurrentMemoMap, Layer.makeMemoMapUnsafe()),
      Context.add(Scope.Scope, yield* Effect.scope),
      Context.add(Alarms, alarms),
      Context.add(Purchases, yield* Purchases),
      Context.add(L1, connect(Context.get(operator.ports, L1), alarms)),
      Context.add(CertificateCheck, checkCertificate),
      Context.add(ProvingHost, { name, sizes: ["small", "big"], cores: 2, memory: 1_000_000 }),
      Context.add(ControlHost, { name, address: { host: name, port: 1 }, supervision }),
      Context.add(RoleStatus, status),
      Context.add(LeaseTerms, { sqlite: terms, postgres: terms }),
      Context.add(Sharding.Sharding, yield* placement.join(place))
    )
    const tables = yield* Effect.provideContext(openTables, ports)
    yield* Effect.provideContext(startRoles(name, crashable), Context.merge(ports, tables))
  })
  return { alarms, run, crash, roles: Effect.sync(() => [...roles.values()]) }
})
