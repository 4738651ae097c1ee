/**
 * One supervised node. Its seven roles run in one process and communicate through typed RPC (ND-1, ND-2).
 */
import { Context, Effect, Layer, Option, type Scope, Stream } from "effect"
import { lonely, ProofGossip } from "../gossip/ProofGossip.ts"
import { JobsDesk, JobsRpcs } from "../jobs/JobsDesk.ts"
import { Jobs, OutputCheck } from "../jobs/Jobs.ts"
import { ProvingWorker } from "../jobs/ProvingWorker.ts"
import { L1 } from "../../chains/l1/L1.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import { alarmed, superviseLoops, supervision } from "../../platform/process/Loops.ts"
import { RoleFibers } from "../../platform/process/RoleFibers.ts"
import { ProofSystem } from "../../proofs/ProofSystem.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { asPart } from "../../platform/process/Part.ts"
import { CheckpointWatcher, CheckpointWatcherRpcs } from "../roles/watcher/CheckpointWatcher.ts"
import { FeeController, FeeControllerRpcs } from "../roles/fees/FeeController.ts"
import { watchedL1 } from "../../chains/l1/L1Watch.ts"
import { Outbox, OutboxOptions } from "../roles/outbox/Outbox.ts"
import { watchDatabase } from "./Outages.ts"
import { ProgressWatch } from "../roles/settler/ProgressWatch.ts"
import { ProofExchange, ProofExchangeRpcs } from "../roles/exchange/ProofExchange.ts"
import { watchWorker } from "../roles/pool/WorkerAlarm.ts"
import { ProverPool, ProverPoolRpcs } from "../roles/pool/ProverPool.ts"
import { RewardAuditor, RewardAuditorRpcs } from "../roles/auditor/RewardAuditor.ts"
import { RollupMemory, RollupView } from "../../chains/l1/RollupView.ts"
import { Settler, SettlerRpcs } from "../roles/settler/Settler.ts"
import { SettlerOptions } from "../roles/settler/SettlerOptions.ts"
import { layerUpgradeGossip } from "../roles/exchange/UpgradeGossip.ts"
import { SystemsInUse } from "./SystemsInUse.ts"
import { TreePlanner, TreePlannerRpcs } from "../roles/planner/TreePlanner.ts"
import { serveRole } from "../rpc/RoleService.ts"
import { type RoleName, RoleTransport } from "../rpc/RoleTransport.ts"
import { Database } from "../store/Database.ts"
import { asSoleWriter, type Fence } from "../store/Fence.ts"
import type { Purchases } from "../store/Purchases.ts"
import { Store } from "../store/Store.ts"
import { NodeRpcs, NodeService } from "./NodeService.ts"
import { type Child, supervise, type Supervisor, type SupervisorOptions } from "../../platform/process/Supervisor.ts"
import { type RoleOptions } from "./RoleSettings.ts"

/** The services that the roles need. */
export type NodePorts =
  | L1
  | LedgerSource
  | ProofSystem
  | Database
  | Store
  | Purchases
  | Jobs
  | OutputCheck
  | RoleOptions

/** Clients of all roles. */
export type Roles =
  | CheckpointWatcher
  | TreePlanner
  | ProverPool
  | ProofExchange
  | FeeController
  | Settler
  | RewardAuditor

/** Connects to the roles through the transport, wherever they are served. */
export const connectRoles: Layer.Layer<Roles, never, RoleTransport> = Layer.mergeAll(
  CheckpointWatcher.layerRemote,
  TreePlanner.layerRemote,
  ProverPool.layerRemote,
  ProofExchange.layerRemote,
  FeeController.layerRemote,
  Settler.layerRemote,
  RewardAuditor.layerRemote
)

/** Connects to a node in another process: its roles and the node service. */
export const connectNode: Layer.Layer<Roles | NodeService, never, RoleTransport> = Layer.merge(
  connectRoles,
  NodeService.layerRemote
)

const servers = {
  "checkpoint-watcher": serveRole("checkpoint-watcher", CheckpointWatcherRpcs, CheckpointWatcher),
  "tree-planner": serveRole("tree-planner", TreePlannerRpcs, TreePlanner),
  "prover-pool": serveRole("prover-pool", ProverPoolRpcs, ProverPool),
  "proof-exchange": serveRole("proof-exchange", ProofExchangeRpcs, ProofExchange),
  "fee-controller": serveRole("fee-controller", FeeControllerRpcs, FeeController),
  settler: serveRole("settler", SettlerRpcs, Settler),
  "reward-auditor": serveRole("reward-auditor", RewardAuditorRpcs, RewardAuditor)
}

/** Serves all roles and the node service to other processes. */
export const serveNode: Layer.Layer<never, never, Roles | NodeService | Jobs | Store | RoleTransport> = Layer.mergeAll(
  serveRole("node", NodeRpcs, NodeService),
  Layer.provide(serveRole("jobs", JobsRpcs, JobsDesk), JobsDesk.layer),
  ...Object.values(servers)
)

/** Makes a role a supervised child. Its service, its server and its loops start and fail together. */
const child = <Self, R>(
  name: RoleName,
  server: Layer.Layer<never, never, Self | RoleTransport>,
  layer: Layer.Layer<Self, never, R>
): Child<Exclude<R, RoleFibers> | RoleTransport | Alarms> => ({
  name,
  start: Layer.build(server.pipe(Layer.provide(layer), Layer.provideMerge(RoleFibers.layer))).pipe(
    Effect.map((built) => Context.get(built, RoleFibers).failure)
  ) as Child<Exclude<R, RoleFibers> | RoleTransport | Alarms>["start"]
})

/**
 * The host's proving worker as a supervised child. It is not a role; it executes the jobs of the prover pool.
 *
 * @param onStart receives the worker each time that it starts
 */
export const provingWorker = (
  onStart: (worker: ProvingWorker["Service"]) => void = () => {}
): Child<Jobs | Purchases | ProofSystem | Alarms> => ({
  name: "proving-worker",
  start: Effect.gen(function*() {
    const built = yield* Layer.build(Layer.provideMerge(ProvingWorker.layer, RoleFibers.layer))
    const worker = Context.get(built, ProvingWorker)
    const fibers = Context.get(built, RoleFibers)
    yield* fibers.fork("watch the worker", watchWorker(worker.changes))
    onStart(worker)
    return fibers.failure
  })
})

/** The outbox. It runs below the roles, so that a failing role does not restart it. Its state is in the store. */
const outbox: Layer.Layer<Outbox, never, L1 | RollupView | Store | SettlerOptions | Alarms> = Outbox.layer.pipe(
  Layer.provide(Layer.effect(OutboxOptions, SettlerOptions))
)

/** Restarts children when the operator asks for it, on any host. */
export const handleRestartRequests = Effect.fnUntraced(function*({ restart }: Pick<Supervisor, "restart">) {
  const requests = Stream.unwrap((yield* Database).news("restarts"))
  const listen = Stream.runForEach(requests, (name) => name === undefined ? Effect.void : restart(name))
  yield* superviseLoops({ "listener for restarts": listen })
})

/** The services that the children need beside the ports. */
export type RoleSurroundings = Roles | RollupView | Outbox | Alarms | ProofGossip | L1 | SystemsInUse | ProgressWatch

const exchange = Layer.provide(ProofExchange.layer, layerUpgradeGossip)

/** The seven roles as supervised children, in the order in which they are started. */
export const roleChildren: ReadonlyArray<NodeChild> = [
  child("checkpoint-watcher", servers["checkpoint-watcher"], CheckpointWatcher.layer),
  child("prover-pool", servers["prover-pool"], Layer.provide(ProverPool.layer, SystemsInUse.forRole)),
  child("tree-planner", servers["tree-planner"], Layer.provide(TreePlanner.layer, SystemsInUse.forRole)),
  child("proof-exchange", servers["proof-exchange"], Layer.provide(exchange, SystemsInUse.forRole)),
  child("fee-controller", servers["fee-controller"], FeeController.layer),
  child("settler", servers.settler, Layer.provide(Settler.layer, SystemsInUse.forRole)),
  child("reward-auditor", servers["reward-auditor"], RewardAuditor.layer)
]

/**
 * Builds what the roles share: clients of each other, L1 and its view, the outbox, the alarms, and the network of other
 * provers. Without `ProofGossip`, that network is empty. `Alarms` from the context are reused, because the node serves
 * them.
 */
export const buildRoleDependencies: Effect.Effect<
  Context.Context<RoleSurroundings>,
  never,
  NodePorts | RoleTransport | Scope.Scope
> = Effect.gen(function*() {
  const alarms = Option.match(yield* Effect.serviceOption(Alarms), {
    onNone: () => Alarms.layer,
    onSome: (given) => Layer.succeed(Alarms, given)
  })
  const { note, putNote } = yield* Store
  const roles = yield* Layer.build(
    Layer.mergeAll(
      connectRoles,
      Layer.sync(ProgressWatch.key, () => new ProgressWatch()),
      Layer.merge(outbox, SystemsInUse.layer).pipe(
        Layer.provideMerge(RollupView.layer),
        Layer.provideMerge(watchedL1),
        Layer.provideMerge(alarms)
      )
    )
  ).pipe(
    Effect.provideService(RollupMemory, { recall: note, remember: putNote }),
    asPart
  )
  const gossip = Option.getOrElse(yield* Effect.serviceOption(ProofGossip), () => lonely)
  return Context.add(roles, ProofGossip, gossip)
})

/** A child of a single node. */
export type NodeChild = Child<NodePorts | RoleSurroundings | RoleTransport | Fence>

/**
 * Starts the proving worker and the seven roles, and keeps them running until the scope closes.
 *
 * @param change changes each child before it is started
 */
export const startRoles = (
  options: SupervisorOptions = supervision,
  change: (child: NodeChild) => NodeChild = (child) => child
): Effect.Effect<Supervisor, never, NodePorts | RoleTransport | Scope.Scope> =>
  Effect.flatMap(
    Effect.tap(buildRoleDependencies, (surroundings) => Effect.provideContext(watchDatabase, surroundings)),
    (surroundings) =>
      supervise([provingWorker(), ...roleChildren].map(change), alarmed(Context.get(surroundings, Alarms), options))
        .pipe(
          asSoleWriter,
          Effect.tap(handleRestartRequests),
          Effect.provideContext(surroundings)
        )
  )
