/**
 * Runs a host: one process of an operator's cluster. A host can run control roles, prove, or both.
 */
import { Context, type Duration, Effect, Fiber, Layer, type Redacted, type Scope } from "effect"
import type { ProofGossip } from "../gossip/ProofGossip.ts"
import { proofCheck } from "../jobs/ProofJobs.ts"
import { ProvingHost, type ProvingWorker } from "../jobs/ProvingWorker.ts"
import * as SqlJobs from "../jobs/SqlJobs.ts"
import type { L1 } from "../../chains/l1/L1.ts"
import type { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import {
  connectRoles,
  heedRestarts,
  type NodePorts,
  provingWorker,
  roleChildren,
  type Roles,
  type RoleSurroundings,
  roleSurroundings
} from "../node/ProverNode.ts"
import { alarmed } from "../../platform/process/Loops.ts"
import { type Child, supervise } from "../../platform/process/Supervisor.ts"
import { allSystems, type ProofSystem, systemsContext } from "../../proofs/ProofSystem.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { watchRows } from "../node/Outages.ts"
import type { FeeOptions } from "../roles/fees/FeeController.ts"
import type { SettlerOptions } from "../roles/settler/Settler.ts"
import type { RoleTransport } from "../rpc/RoleTransport.ts"
import type { Address, ListenFailed, Secret } from "../../platform/net/SecureSocket.ts"
import { Database } from "../store/Database.ts"
import * as PostgresDatabase from "../store/PostgresDatabase.ts"
import { RoleLeases } from "../store/RoleLeases.ts"
import * as SqlStore from "../store/SqlStore.ts"
import { fetchPatiently, type FileSettings, witnessFilesFrom } from "../witnesses/LedgerFiles.ts"
import { ControlHost, controlRole } from "./ControlRoles.ts"
import { joinCluster } from "./Membership.ts"
import type { RoleStatus } from "./RoleStatus.ts"
import * as SharedAlarms from "./SharedAlarms.ts"
import * as ProvingJob from "./ProvingJob.ts"
import * as ProofFileTable from "../store/ProofFileTable.ts"

/** The ports that only control roles need. Options of single roles may be added. */
export type ControlPorts = L1 | LedgerSource | SettlerOptions | FeeOptions

export interface HostOptions<E = never> {
  /** Unique name of this host. A new host with the same name replaces the old one. */
  readonly name: string
  /** The operator's Postgres, as `postgres://…`. */
  readonly database: Redacted.Redacted<string>
  /** The secret that the operator's hosts share. */
  readonly secret: Secret
  /** Port 0 picks a free one. */
  readonly listen: Address
  /** Host name at which the others reach this one. Default: that of `listen`. */
  readonly advertise?: string | undefined
  /** Present if this host can run control roles. */
  readonly control?: {
    readonly ports: Layer.Layer<ControlPorts, E, Database | Alarms>
    /** The network of other provers, built on the host of the proof exchange. Without it, the operator works alone. */
    readonly gossip?: Layer.Layer<ProofGossip, { readonly message: string }> | undefined
    /** Children that run on one control host at a time, beside the roles. */
    readonly beside?: ReadonlyArray<ControlChild>
  } | undefined
  /** Resources for proving with its `ProofSystem`. Without them, the host does not prove. */
  readonly proving?: Omit<ProvingHost, "name"> | undefined
  /** Where a host that proves gets witness files, and where it keeps them meanwhile. */
  readonly witnessFiles?: FileSettings | undefined
  /** How long to finish running proofs when the host is told to stop. Then it returns the others. */
  readonly drainWithin: Duration.Input
}

/** A child that runs on one control host at a time. */
export type ControlChild = Child<NodePorts | RoleSurroundings | RoleTransport | RoleStatus | HostPorts>

export interface Host {
  /** Address at which the other hosts reach it. */
  readonly address: Address
  /** Clients of the roles, wherever they run. */
  readonly roles: Context.Context<Roles>
  readonly alarms: Alarms["Service"]
}

const openDatabase = Effect.fnUntraced(function*(url: Redacted.Redacted<string>) {
  const systems = yield* allSystems
  const database = yield* Layer.build(PostgresDatabase.layer(url))
  const tables = Layer.mergeAll(SqlStore.layer, SqlJobs.layer, RoleLeases.layer).pipe(
    Layer.provideMerge(Layer.provideMerge(proofCheck, Layer.succeedContext(systemsContext(systems)))),
    Layer.provideMerge(ProofFileTable.layer),
    Layer.provideMerge(Layer.succeedContext(database))
  )
  // Creates the tables again if the connection breaks in between.
  return yield* Context.get(database, Database).read(Layer.build(tables))
})

/** The ports that every host has, beside the cluster itself. */
export type HostPorts = (Effect.Success<ReturnType<typeof openDatabase>> extends Context.Context<infer S> ? S : never) | Alarms

/** Starts the supervised proving worker. Returns an effect that drains the worker and completes when it has no more jobs. */
const startWorker = Effect.fnUntraced(function*(drainWithin: Duration.Input) {
  let present: ProvingWorker["Service"] | undefined
  yield* Effect.flatMap(supervise([provingWorker((worker) => void (present = worker))], alarmed(yield* Alarms)), heedRestarts)
  return Effect.suspend(() => present?.drain(drainWithin) ?? Effect.void)
})

/** Builds the network of other provers together with a role. */
const withGossip = <R>(child: Child<R>, gossip: Layer.Layer<ProofGossip, { readonly message: string }>): Child<R> => ({
  ...child,
  start: Effect.flatMap(Layer.build(gossip), (built) => Effect.provideContext(child.start, built))
})

const startControl = Effect.fnUntraced(function*<E>({ beside = [], gossip, ports }: NonNullable<HostOptions<E>["control"]>) {
  const built = yield* Layer.build(ports)
  const surroundings = yield* Effect.provideContext(roleSurroundings, built)
  const roles: ReadonlyArray<ControlChild> = roleChildren.map((child) =>
    child.name === "proof-exchange" && gossip !== undefined ? withGossip(child, gossip) : child
  )
  yield* Effect.forEach([...roles, ...beside], (child) => Layer.build(controlRole(child)), { discard: true }).pipe(
    Effect.provideContext(Context.merge(built, surroundings))
  )
})

/**
 * Runs a host until the scope closes. Then it accepts no more jobs, hands its roles over to other hosts, and finishes or returns its
 * proofs.
 */
export const startHost = Effect.fnUntraced(function*<E = never>(
  options: HostOptions<E>
): Effect.fn.Return<Host, E | ListenFailed | PostgresDatabase.DatabaseUnusable, ProofSystem | Scope.Scope> {
  const { control, drainWithin, name, proving } = options
  const database = yield* openDatabase(options.database)
  const own = Context.merge(database, yield* Layer.build(SharedAlarms.layer(name)).pipe(Effect.provideContext(database)))
  yield* Effect.forkScoped(Effect.provideContext(watchRows, own))
  const files = options.witnessFiles && (yield* Effect.provideContext(witnessFilesFrom(options.witnessFiles, fetchPatiently), own))
  const worker = proving === undefined ? undefined : yield* startWorker(drainWithin).pipe(
    Effect.provideContext(Context.add(Context.merge(own, files ?? Context.empty()), ProvingHost, { ...proving, name }))
  )
  let draining: Fiber.Fiber<void> | undefined
  yield* Effect.addFinalizer(() => draining === undefined ? Effect.void : Fiber.await(draining))

  const cluster = yield* joinCluster({
    ...options,
    groups: [...(control === undefined ? [] : ["control" as const]), ...(proving?.sizes ?? [])],
    weight: Math.max(1, ...(yield* allSystems).map(({ capacity }) => capacity))
  }).pipe(Effect.provideContext(own))
  const all = Context.merge(own, cluster)
  if (proving !== undefined) yield* Effect.provideContext(Layer.build(ProvingJob.handlers), all)
  const ports = Context.merge(all, yield* Effect.provideContext(Layer.build(ProvingJob.layer), all))
  const roles = yield* Effect.provideContext(Layer.build(connectRoles), ports)
  if (control !== undefined) yield* startControl(control).pipe(Effect.provideContext(ports))
  if (worker !== undefined) {
    yield* Effect.addFinalizer(() => Effect.map(Effect.forkDetach(worker, { startImmediately: true }), (fiber) => {
      draining = fiber
    }))
  }

  const { address } = Context.get(cluster, ControlHost)
  yield* Effect.logInfo(`host ${name} is running, and other hosts reach it at ${address.host}:${address.port}`)
  return { address, roles, alarms: Context.get(own, Alarms) }
})
