/**
 * `lignum node` as a host of an operator. Its own settings come from its configuration or from flags, and the operator's from the database.
 */
import { Context, Effect, Fiber, type FileSystem, Layer, Redacted, Schema, type Scope, Stream } from "effect"
import { hostname } from "node:os"
import { join } from "node:path"
import { openApiPort } from "../api/ApiPort.ts"
import { serveApi } from "../api/ApiServer.ts"
import { databaseCheck } from "../checks/DatabaseCheck.ts"
import { watchNode } from "../checks/NodeChecks.ts"
import { awaitSound } from "../checks/Watch.ts"
import { toAddress } from "../../domain/Hash.ts"
import { identityBytes, identityFrom, loadIdentity } from "../gossip/libp2p/Identity.ts"
import { ProvingHost } from "../jobs/ProvingWorker.ts"
import { openSigner, type Signer } from "../../chains/l1/account/Signer.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { type ClusterConfig, type HostRole, type NodeConfig, readDatabaseUrl } from "../node/NodeConfig.ts"
import { apiFile, apiTokenFile, checkDataFolder, identityFile, makeDataFolder, RpcFile, rpcFile } from "../node/NodeFiles.ts"
import { type Costs, NodeRpcs, NodeService, setCosts } from "../node/NodeService.ts"
import { expectKeysOf, inRollupsOrder, l1Port, ownSystems, peersPort, provingSystems, roleOptions } from "../node/Ports.ts"
import { awaitDeployment, type NodeOptions } from "../Node.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { FeeController, FeeControllerRpcs } from "../roles/fees/FeeController.ts"
import { announceIn } from "../rpc/Announcement.ts"
import { openDoor } from "../rpc/HttpDoor.ts"
import { serveRole } from "../rpc/RoleService.ts"
import { provideSecret } from "../../platform/net/SecureSocket.ts"
import { Database } from "../store/Database.ts"
import * as PostgresDatabase from "../store/PostgresDatabase.ts"
import { exportTraces } from "../../platform/telemetry/TraceExport.ts"
import { type HostSettings, HostUnfit } from "./HostSettings.ts"
import { RoleStatus } from "./RoleStatus.ts"
import * as SharedConfig from "./SharedConfig.ts"
import { type ControlChild, startHost } from "./startHost.ts"

const has = ({ roles }: HostSettings, role: HostRole): boolean => roles.includes(role)

/** The operator's L1 account, for a host that joins. Undefined for a host without control roles. */
const controlSigner = Effect.fnUntraced(function*(settings: HostSettings, { account, l1: { signer: remote } }: SharedConfig.SharedConfig) {
  if (!has(settings, "control")) return undefined
  if (remote !== undefined) return yield* openSigner({ signer: remote })
  if (settings.l1 === undefined) {
    return yield* new HostUnfit({
      reason: `a control host needs the key of the L1 account ${account}: pass its file with --l1-key, or omit \`--role control\``
    })
  }
  const signer = yield* openSigner(settings.l1)
  if (toAddress(signer.account.address) === account) return signer
  return yield* new HostUnfit({
    reason: `the key in ${settings.l1.keyFile} is for account ${
      toAddress(signer.account.address)
    }, but the operator's account is ${account}: use the operator's key`
  })
})

/** Runs beside the roles on one control host: the service for the operator's node as a whole, its API, and the port for quotes. */
const nodeItself = (
  { account, api, deployment, l1, quotePort }: SharedConfig.SharedConfig,
  announce: (url: string) => Effect.Effect<void, unknown, Scope.Scope>
): ControlChild => ({
  name: "node",
  start: Effect.gen(function*() {
    const { changes } = yield* RoleStatus
    const database = yield* Database
    const reprice = (price: Parameters<typeof SharedConfig.reprice>[0]) => Effect.provideService(SharedConfig.reprice(price), Database, database)
    const service = yield* NodeService.make({ account: l1.prover?.account ?? account, chainId: BigInt(deployment.chainId) }, { changes }, reprice)
    yield* Effect.provideService(Layer.build(serveRole("node", NodeRpcs, NodeService)), NodeService, service)
    const port = yield* openApiPort(api)
    yield* Effect.provideService(serveApi(port, Redacted.make(api.token)), NodeService, service)
    yield* announce(port.url)
    yield* Effect.logInfo(`the node can be watched at ${port.url}`)
    if (quotePort !== undefined)
      yield* Effect.logInfo(`the node answers quotes at ${yield* openDoor(FeeControllerRpcs, FeeController, quotePort, "as `quotePort`")}`)
    return Effect.never
  })
})

/** The options of the control roles. They include the cost of work, which may change at any time. */
const optionsOf = (config: SharedConfig.SharedConfig) =>
  Layer.effectContext(Effect.gen(function*() {
    const costs: Costs = { reservationPrice: config.work.reservationPrice, provingCost: config.flagging?.provingCost ?? 0n }
    const database = yield* Database
    const heard = yield* database.news("operator")
    yield* Effect.forkScoped(Stream.runForEach(heard, () =>
      SharedConfig.read.pipe(
        Effect.provideService(Database, database),
        Effect.flatMap(({ work }) => setCosts(costs)(work.reservationPrice)),
        Effect.ignore
      )))
    return yield* roleOptions(config, costs, config.deployment.chainId)
  }))

/** Starts a host. Returns an effect that fails if a check finds what waiting cannot cure. */
const start = Effect.fnUntraced(
  function*<E>(settings: HostSettings, config: SharedConfig.SharedConfig, signer: Signer | undefined, { proofSystem }: NodeOptions<E>) {
    const { account, deployment, gossip, l1, ledger, peerKey } = config
    const { data } = settings
    if (data !== undefined) yield* makeDataFolder(data)
    const files = yield* Effect.context<FileSystem.FileSystem>()
    const announce = (url: string) => data === undefined ? Effect.void : Effect.provideContext(announceIn(join(data, apiFile), url), files)
    const proves = has(settings, "prover")
    yield* expectKeysOf(deployment, "the operator's configuration", { ...config.proving, keys: settings.proving.keys })
    const systems = [
      ...yield* ownSystems(proofSystem, deployment, "the operator's configuration"),
      ...yield* provingSystems({ ...settings.proving, workers: proves ? settings.proving.workers : 0 })
    ]
    const machine = yield* ProvingHost
    const traces = yield* exportTraces({ url: config.telemetry?.otlp, operator: l1.prover?.account ?? config.account, host: settings.name })
    const host = yield* startHost({
      ...settings,
      secret: config.clusterSecret,
      witnessFiles: { ledger, data },
      control: signer === undefined ? undefined : {
        ports: Layer.mergeAll(
          l1Port(l1, deployment, signer.account),
          RemoteLedger.layer(ledger.url),
          optionsOf(config)
        ),
        gossip: gossip && (yield* Effect.provide(peersPort(gossip, identityFrom(peerKey), deployment, { signer, prover: l1.prover }), Alarms.layer)),
        beside: [nodeItself(config, announce)]
      },
      proving: proves
        ? { sizes: settings.sizes, cores: settings.cores ?? machine.cores, memory: settings.memory ?? machine.memory, timeLimit: config.proving.timeLimit }
        : undefined
    }).pipe(Effect.provideContext(Context.merge(yield* inRollupsOrder(systems, deployment), traces)))
    if (data !== undefined) yield* announceIn(join(data, rpcFile), yield* Effect.orDie(Schema.encodeEffect(RpcFile)({ ...host.address, pid: process.pid })))
    if (signer === undefined) return Effect.never
    const watch = watchNode({ ...config, data, peerKey }, deployment, account, true)
    return Fiber.join(yield* Effect.forkScoped(Effect.provideService(watch, Alarms, host.alarms)))
  }
)

/** Waits until the database answers, and uses it. A host may boot before its Postgres. */
const withDatabase = <A, E, R>({ database }: HostSettings, use: Effect.Effect<A, E, R | Database>) =>
  Effect.andThen(Effect.provide(awaitSound(databaseCheck(database)), Alarms.layer), Effect.provide(use, PostgresDatabase.layer(database)))

/** Converts a configuration to a host's settings. */
const settingsOf = Effect.fnUntraced(function*({ data, proving }: NodeConfig, { database, name = hostname(), ...cluster }: ClusterConfig) {
  return {
    ...cluster,
    name,
    data,
    database: yield* readDatabaseUrl(database),
    proving
  } satisfies HostSettings
})

/** Starts the host that provides the operator's configuration. It runs until the scope closes. Returns an effect that fails if a check finds what waiting cannot cure. */
export const startFirstHost = Effect.fnUntraced(function*<E = never>(config: NodeConfig, cluster: ClusterConfig, options: NodeOptions<E> = {}) {
  yield* checkDataFolder(config.data)
  const settings = yield* settingsOf(config, cluster)
  const signer = yield* openSigner(config.l1)
  const deployment = yield* awaitDeployment(config.l1)
  // The folder is written only after the database's format was accepted, too.
  const publish = Effect.gen(function*() {
    yield* makeDataFolder(config.data)
    const token = yield* provideSecret(config.api.tokenFile ?? join(config.data, apiTokenFile))
    return yield* SharedConfig.publish({
      ...config,
      account: toAddress(signer.account.address),
      deployment,
      api: { ...config.api, token: Redacted.value(token) },
      peerKey: identityBytes(yield* loadIdentity(join(config.data, identityFile)))
    })
  })
  return yield* start(settings, yield* withDatabase(settings, publish), has(settings, "control") ? signer : undefined, options)
})

/** Starts a host with the configuration that the first host has published, as {@link startFirstHost} does. */
export const joinOperator = Effect.fnUntraced(function*<E = never>(settings: HostSettings, options: NodeOptions<E> = {}) {
  const config = yield* withDatabase(settings, SharedConfig.read)
  return yield* start(settings, config, yield* controlSigner(settings, config), options)
})
