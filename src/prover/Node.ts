/**
 * Starts the node of a configuration: a single node, or the first host of a cluster. A single node has a SQLite file,
 * and runs all roles in its own process.
 */
import { Context, Duration, Effect, FileSystem, Layer, Schedule, SubscriptionRef } from "effect"
import { join } from "node:path"
import { openSigner } from "../chains/l1/account/Signer.ts"
import { type Deployment, readDeployment } from "../chains/l1/contracts/Deployment.ts"
import { readSecret } from "../platform/net/SecureSocket.ts"
import { layerSqlite } from "../platform/sql/Sqlite.ts"
import { Alarms } from "../platform/telemetry/Alarms.ts"
import type { ApiPort } from "./api/ApiPort.ts"
import { expectFreePorts, mayChangeApiPort } from "./checks/NetworkChecks.ts"
import { buildNode, type Control, type NodeOptions, openApi, loadOperatorSettings } from "./node/buildNode.ts"
import { expectStoreOf } from "./node/EmbeddedStore.ts"
import { followedValuesIn, followJoinOf } from "./node/NodeAddresses.ts"
import type { NodeConfig } from "./node/NodeConfig.ts"
import { makeDataFolder, storeFile } from "./node/NodeFiles.ts"
import { NodeService, setCosts } from "./node/NodeService.ts"
import { connectRoles, serveNode, startRoles } from "./node/ProverNode.ts"
import * as MemoryTransport from "./rpc/MemoryTransport.ts"
import { RoleTransport } from "./rpc/RoleTransport.ts"
import * as SocketTransport from "./rpc/SocketTransport.ts"
import * as SqliteDatabase from "./store/SqliteDatabase.ts"
import { removeNewDatabasesIfRefused } from "../platform/sql/RefusedStart.ts"

/** Reads the deployment's addresses. Waits for the file for up to `deployedWithin`. */
const awaitDeployment = Effect.fnUntraced(function*({ addressesFile, deployedWithin }: NodeConfig["l1"]) {
  const fs = yield* FileSystem.FileSystem
  // If the file cannot even be checked, reading it reports why.
  const isThere = Effect.orElseSucceed(fs.exists(addressesFile), () => true)
  if (!Duration.isZero(deployedWithin) && !(yield* isThere)) {
    yield* Effect.logInfo(`waiting for the contracts: ${addressesFile} does not exist yet`)
    yield* isThere.pipe(
      Effect.repeat({ schedule: Schedule.spaced("200 millis"), until: (there) => there }),
      Effect.timeoutOption(deployedWithin)
    )
  }
  return yield* readDeployment(addressesFile)
})

type RpcEndpoint = Parameters<typeof SocketTransport.listening>[0]

/** Runs the proving worker and all roles in this process, and serves them to others at `rpc`. */
const runRolesInProcess = (data: string, api: ApiPort, rpc: RpcEndpoint | undefined) =>
  Effect.fnUntraced(function*(control: Control | undefined, deployment: Deployment) {
    // A single node always has a signer.
    const { attend, costs, gossip, ports, serve, serveTools } = control!
    yield* expectStoreOf(deployment, data)
    const clients = Layer.provideMerge(connectRoles, MemoryTransport.layer)
    const roles = Context.merge(ports, yield* Layer.build(Layer.merge(gossip, clients)))
    const { changes } = yield* Effect.provideContext(startRoles(), roles)
    const node = yield* Effect.provideContext(Effect.tap(serve(api, { changes }, setCosts(costs)), attend), roles)
    const connect = Effect.succeed(Context.add(roles, NodeService, node))
    if (rpc === undefined) return { address: undefined, connect }
    const { address, transport } = yield* SocketTransport.listening(rpc)
    const served = roles.pipe(Context.add(NodeService, node), Context.add(RoleTransport, transport))
    yield* Effect.provideContext(Effect.andThen(Layer.build(serveNode), serveTools), served)
    return { address, connect }
  })

/** Opens the API's port. If the default port is in use, as for a machine's second node, it takes a free one. */
const openOwnApi = (config: NodeConfig): ReturnType<typeof openApi> =>
  Effect.catchIf(
    openApi(config.api, config.data),
    ({ reason }) => mayChangeApiPort(config) && reason.includes("EADDRINUSE"),
    () =>
      Effect.tap(openApi({ ...config.api, port: 0 }, config.data), ({ url }) => {
        const cure = "Set `api.port` for an address that stays the same, as Prometheus needs"
        return Effect.logWarning(`port ${config.api.port} is in use, so this node's page is at ${url}. ${cure}`)
      })
  )

const startSingleNode = Effect.fnUntraced(function*<E>(config: NodeConfig, options: NodeOptions<E>) {
  const { data, l1, proving } = config
  yield* makeDataFolder(data)
  const signer = yield* openSigner(l1)
  const operator = yield* loadOperatorSettings(config, signer)
  const rpc = config.rpc && { at: config.rpc, secret: yield* readSecret(config.rpc.secretFile) }
  yield* expectFreePorts(config)
  const file = layerSqlite(join(data, storeFile), { exclusive: true, busyTimeout: "1 second" })
  const own = yield* Layer.build(Layer.merge(Alarms.layer, Layer.provide(SqliteDatabase.layer, file)))
  // The lock on the store shows that no other node has its address in this folder.
  const api = yield* Effect.provideContext(openOwnApi(config), own)
  const addresses = yield* SubscriptionRef.make(followedValuesIn(config))
  yield* Effect.provideContext(followJoinOf(config, (moved) => SubscriptionRef.set(addresses, moved)), own)
  const plan = {
    ...options,
    operator,
    addresses,
    contracts: l1.addressesFile,
    data,
    proving,
    places: config,
    signer,
    sharesAccount: false
  }
  return yield* Effect.provideContext(buildNode(plan, awaitDeployment(l1), runRolesInProcess(data, api, rpc)), own)
})

/** Starts a node, which runs until the scope closes. Returns what {@link buildNode} returns. */
export const startNode = Effect.fnUntraced(function*<E = never>(config: NodeConfig, options: NodeOptions<E> = {}) {
  if (config.cluster === undefined) return yield* startSingleNode(config, options)
  const { startFirstHost } = yield* Effect.promise(() => import("./cluster/OperatorHost.ts"))
  return yield* startFirstHost(config, config.cluster, awaitDeployment(config.l1), options)
}, removeNewDatabasesIfRefused)
