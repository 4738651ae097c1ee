/**
 * A prover of a rig: its account, its configuration, and its running node.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Layer, Option, Redacted, Schedule, type Scope, Stream } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { registerProver, type RollupContracts } from "../../src/chains/l1/account/Registration.ts"
import { operatorAccount } from "../../src/devnet/Chain.ts"
import { startPostgres } from "../../src/devnet/PostgresServer.ts"
import { type Address, toAddress } from "../../src/domain/Hash.ts"
import { complete } from "../../src/platform/config/ConfigurationFields.ts"
import { writeJson } from "../../src/platform/config/ConfigurationFile.ts"
import { writePrivateFile } from "../../src/platform/config/PrivateFile.ts"
import { freePorts } from "../../src/platform/net/FreePorts.ts"
import { provideSecret, type Secret } from "../../src/platform/net/SecureSocket.ts"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { connectApi } from "../../src/prover/api/ApiClient.ts"
import type { NodeState } from "../../src/prover/api/NodeState.ts"
import * as ClusterClient from "../../src/prover/cluster/ClusterClient.ts"
import * as SharedConfig from "../../src/prover/cluster/SharedConfig.ts"
import type { GossipStatus } from "../../src/prover/gossip/ProofGossip.ts"
import { apiFile, rpcFile } from "../../src/prover/node/NodeFiles.ts"
import { ProofExchange } from "../../src/prover/roles/exchange/ProofExchange.ts"
import { RoleTransport } from "../../src/prover/rpc/RoleTransport.ts"
import * as SocketTransport from "../../src/prover/rpc/SocketTransport.ts"
import * as PostgresDatabase from "../../src/prover/store/PostgresDatabase.ts"
import type { Host } from "../../test/support/internet/Internet.ts"
import { type NodeProcess, startProcess } from "./NodeProcess.ts"
import { mainOf } from "../../test/support/command.ts"

export interface NodeOptions {
  /** With Postgres, the node is the first host of a cluster, and has a server of its own. Default: SQLite. */
  readonly database?: "sqlite" | "postgres"
  /** Fields of the configuration file. All others have the product's defaults. */
  readonly config?: object
  /** A host of the test network for one node on SQLite. `config` must say where that host finds L1 and the ledger. */
  readonly host?: Host
  /** Another checkout of lignum to run, with its packages installed. */
  readonly checkout?: string
  /** A program to run in the place of the checkout's `src/main.ts`, with the same arguments. */
  readonly main?: string
  /** Flags of Node itself, such as `--cpu-prof`. */
  readonly nodeFlags?: ReadonlyArray<string>
}

export interface RigNode extends NodeProcess {
  /** `node-1` for the first one. */
  readonly name: string
  readonly account: Address
  /** Its data folder. */
  readonly data: string
  /** The multiaddress at which it listens for peers. */
  readonly multiaddress: string
  readonly host: Host | undefined
  /** The URL of its Postgres, which further hosts can join. */
  readonly database: Redacted.Redacted<string> | undefined
  /** The URL of its HTTP API. */
  readonly url: Effect.Effect<string>
  /** Its alarms, work, forest, earnings, and peers with their scores. */
  readonly state: Effect.Effect<NodeState>
  /** Its counters of messages and bytes, and the peers that it has cut off. Only for a node of this checkout. */
  readonly gossip: Effect.Effect<GossipStatus>
}

/** What a node needs to know of its rig. */
export interface Surroundings extends RollupContracts {
  readonly folder: string
  readonly keys: string
}

/** A prover that is registered and configured. */
export interface Prover {
  readonly multiaddress: string
  readonly host: Host | undefined
  /** Starts its process. After that has ended, this starts another one with the same data. */
  readonly launch: Effect.Effect<RigNode, never, Scope.Scope>
}

/** Whether other nodes can dial a prover. */
export const isDialable = ({ host }: Pick<Prover, "host">): boolean => host?.address === host?.seenAs

/** Where a server of a node listens. On a host of the test network, this process reaches it at another address. */
const placeOn = Effect.fnUntraced(function*(host: Host | undefined, port: number) {
  const door = host && { host: "127.0.0.1", port: yield* host.reach(port) }
  return { listen: { host: "127.0.0.1", port: door ? port : 0 }, door }
})

const loneTransport = (data: string, secret: Secret, door: object | undefined) => {
  const locate = Effect.sync(() => ({ ...JSON.parse(readFileSync(join(data, rpcFile), "utf8")), ...door }))
  return Layer.succeed(RoleTransport, SocketTransport.connecting({ secret, locate }))
}

const clusterTransport = (database: Redacted.Redacted<string>) =>
  SharedConfig.read.pipe(
    Effect.provide(PostgresDatabase.layer(database)),
    Effect.map(({ clusterSecret }) => ClusterClient.layer(database, clusterSecret)),
    Layer.unwrap
  )

/**
 * A node answers that it is starting until each of its roles has reported, which may be after it has logged that it
 * runs.
 */
const readState = (url: string): Effect.Effect<NodeState> =>
  Effect.flatMap(connectApi(url), ({ state }) => state).pipe(
    Effect.retry({ while: ({ _tag }) => _tag === "NodeStarting", schedule: Schedule.spaced("250 millis"), times: 480 }),
    Effect.orDie
  )

const readGossip = <E>(transport: Layer.Layer<RoleTransport, E>): Effect.Effect<GossipStatus> =>
  Effect.flatMap(ProofExchange, (exchange) => Stream.runHead(exchange.changes())).pipe(
    Effect.map((view) => Option.getOrThrow(view).gossip),
    Effect.provide(Layer.provide(ProofExchange.layerRemote, transport)),
    Effect.orDie
  )

/**
 * Registers a prover on L1, and writes its configuration. Its account must have ether.
 *
 * @param bootstrap the multiaddresses of the peers that it connects to
 */
export const prepareProver = Effect.fnUntraced(
  function*(
    rig: Surroundings,
    index: number,
    bootstrap: ReadonlyArray<string>,
    options: NodeOptions
  ) {
    const name = `node-${index + 1}`
    const at = (ending: string) => join(rig.folder, `${name}${ending}`)
    const data = at("")
    const { account, privateKey } = operatorAccount(index)
    yield* registerProver({ ...rig, account })
    yield* writePrivateFile(at(".key"), privateKey)
    const secret = yield* provideSecret(at(".secret"))
    const database = options.database === "postgres"
      ? (yield* startPostgres({ folder: at(".postgres") })).url
      : undefined
    const { host } = options
    const multiaddress = `/ip4/${host?.address ?? "127.0.0.1"}/tcp/${(yield* freePorts(1))[0]}`
    const api = yield* placeOn(host, 80)
    const rpc = yield* placeOn(host, 81)
    yield* writeJson(
      at(".json"),
      complete(options.config ?? {}, {
        join: "join.json",
        data,
        l1: { url: rig.url, keyFile: at(".key") },
        // An earlier release confines no program, and would refuse the field.
        proving: {
          keys: rig.keys,
          ...options.checkout === undefined && options.main === undefined && { allowVariables: ["RIG_NODE"] }
        },
        gossip: { listen: [multiaddress], bootstrap, startedWithin: "2 minutes" },
        api: api.listen,
        ...(database === undefined
          ? { rpc: { ...rpc.listen, secretFile: at(".secret") } }
          : { cluster: { name, database: Redacted.value(database), listen: rpc.listen } })
      }),
      0o600
    )

    const { checkout = packageRoot, main = mainOf(checkout), nodeFlags = [] } = options
    const url = api.door
      ? Effect.succeed(`http://127.0.0.1:${api.door.port}`)
      : Effect.sync(() => readFileSync(join(data, apiFile), "utf8"))
    const flags = ["--config", at(".json")]
    const start = startProcess({ name, main, nodeFlags, flags, prefix: host?.prefix, logFile: at(".log") })
    const prover: Prover = {
      multiaddress,
      host,
      launch: Effect.map(start, (process) => ({
        ...process,
        name,
        account: toAddress(account.address),
        data,
        multiaddress,
        host,
        database,
        url,
        state: Effect.flatMap(url, readState),
        gossip: database === undefined
          ? readGossip(loneTransport(data, secret, rpc.door))
          : readGossip(clusterTransport(database))
      }))
    }
    return prover
  },
  Effect.provide(NodeServices.layer),
  Effect.orDie
)
