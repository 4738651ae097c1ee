/**
 * The roles of a running node or cluster as a layer, for a tool in another process.
 */
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { type Duration, Effect, type FileSystem, Layer, Predicate, Schema } from "effect"
import type { ClusterLocation, SingleNodeLocation } from "../../schemas/options.js"
import { defaulting } from "../domain/Defaulting.ts"
import { PositiveDuration } from "../domain/FiniteDuration.ts"
import { field } from "../platform/config/ConfigurationFields.ts"
import { nameSecrets } from "../platform/config/GivenSecrets.ts"
import { ConfigurationUnusable, decodeConfiguration } from "../platform/config/ConfigurationFile.ts"
import type { PrivateFileUnusable } from "../platform/config/PrivateFile.ts"
import { Address, readSecret } from "../platform/net/SecureSocket.ts"
import { readDatabaseUrl } from "./node/NodeConfig.ts"
import { type NodeLost, type NodeRoles, rolesOver, type Settlements } from "./public/PublicRoles.ts"
import { openNodeConnection, retryUntilTimeout, type SecretRefused, defaultNodeTimeout } from "./public/RemoteLine.ts"
import { RoleTransport } from "./rpc/RoleTransport.ts"
import { connecting } from "./rpc/SocketTransport.ts"

const patience = field("Fail if the node is away for this long", defaulting(PositiveDuration, defaultNodeTimeout))

const chosenPort = "the port that the node has chosen, from `rpc.json` in its data folder"
/** Schema filter that rejects port 0, because a client needs the port that the node actually chose. */
const isChosen = Schema.makeFilter((port: number) => port > 0 || chosenPort)

export const OfNode = Schema.Struct({
  host: field("Connect to this host name or IP address", defaulting(Address.fields.host, "127.0.0.1")),
  port: field("Connect to this port, the node's `rpc.port`", Address.fields.port.check(isChosen)),
  secretFile: field("Present the secret in this file, a copy of the node's `rpc.secretFile`", Schema.String),
  patience
})

export const OfCluster = Schema.Struct({
  database: field("Find the cluster in this Postgres: its address, or a file of mode 600 with it", Schema.String),
  patience
})

/**
 * Where a node is. A single node has the fields of its section `rpc`. A cluster has its `cluster.database`, which is a
 * URL or a file with one. `patience` is how long the node may be away, by default "1 minute".
 */
export type NodeLocation = SingleNodeLocation | ClusterLocation

interface NodeRoute {
  readonly transport: RoleTransport["Service"]
  readonly patience: Duration.Duration
}

type Finding = Effect.fn.Return<
  NodeRoute,
  ConfigurationUnusable | PrivateFileUnusable | NodeLost,
  FileSystem.FileSystem
>

const name = "the options of `connectToNode`"

/** Decodes a single node's location and reads its secret. Returns a transport to it and the timeout. */
const findNode = Effect.fnUntraced(function*(location: unknown): Finding {
  const { host, patience, port, secretFile } = yield* decodeConfiguration(OfNode, name)(location)
  const secret = yield* readSecret(secretFile)
  return { patience, transport: connecting({ secret, locate: Effect.succeed({ host, port }) }) }
})

/** Decodes a cluster's location and reads its secret from the database. Returns a transport to it and the timeout. */
const findCluster = Effect.fnUntraced(function*(location: unknown): Finding {
  const { database, patience } = yield* decodeConfiguration(OfCluster, name)(location)
  const url = yield* readDatabaseUrl(database)
  const { addressIn, secretIn } = yield* Effect.promise(() => import("./public/ClusterLookup.ts"))
  const secret = yield* retryUntilTimeout(secretIn(url), patience)
  return { patience, transport: connecting({ secret, locate: addressIn(url) }) }
})

/** Fails with `ConfigurationUnusable` for a secret's file that cannot be used, with the reason and the remedy. */
const unusable = ({ cure, path, reason }: PrivateFileUnusable): Effect.Effect<never, ConfigurationUnusable> => {
  return Effect.fail(new ConfigurationUnusable({ path, reason: cure === undefined ? reason : `${reason}. ${cure}` }))
}

/** Connects to a cluster if the location has `database`, or else to a single node, and returns its roles. */
const connect = Effect.fnUntraced(function*(location: NodeLocation) {
  const { named, secrets } = nameSecrets(location)
  const find = Predicate.hasProperty(location, "database") ? findCluster : findNode
  const finding = Effect.provideContext(find(named), secrets)
  const { patience, transport } = yield* Effect.catchTag(finding, "PrivateFileUnusable", unusable)
  return rolesOver(yield* Effect.provideService(openNodeConnection(patience), RoleTransport, transport))
})

/**
 * Provides the roles of a running node or cluster. The layer waits until the node answers. Calls and streams continue
 * after a restart or a failover, and fail with `NodeLost` if the node is away for longer than `patience`.
 *
 * @example
 * ```ts
 * const node = connectToNode({ port: 7711, secretFile: "rpc.secret" })
 * runMain(Effect.provide(RewardAuditor.use(({ claim }) => claim), node))
 * ```
 */
export const connectToNode = (
  location: NodeLocation
): Layer.Layer<NodeRoles | Settlements, ConfigurationUnusable | SecretRefused | NodeLost> => {
  return Layer.provide(Layer.effectContext(connect(location)), NodeFileSystem.layer)
}
