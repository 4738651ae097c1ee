/**
 * The hosts of one operator of a devnet. Their processes share only a database, as on separate machines.
 */
import { Context, Deferred, Effect, FileSystem, Layer, Option, Redacted, Stream } from "effect"
import { join, resolve } from "node:path"
import * as ClusterClient from "../prover/cluster/ClusterClient.ts"
import * as SharedConfig from "../prover/cluster/SharedConfig.ts"
import { Jobs } from "../prover/jobs/Jobs.ts"
import { writePrivateFile } from "../platform/config/PrivateFile.ts"
import { RoleTransport } from "../prover/rpc/RoleTransport.ts"
import { Database } from "../prover/store/Database.ts"
import { maxConnections } from "../prover/store/postgres/SessionPool.ts"
import { RoleLeases } from "../prover/store/RoleLeases.ts"
import { controlHosts, type DevnetConfig } from "./DevnetConfig.ts"
import { makeHostProcess } from "./OperatorProcess.ts"
import { startPostgres } from "./PostgresServer.ts"

/** The URL of the hosts' database, including the password. */
export type SharedDatabase = Redacted.Redacted<string>

/** Number of other processes that may use the database: this one, `lignum jobs`, and processes that have just died. */
const others = 4

/** Returns the configured database, or starts one in the data folder. */
export const openDatabase = Effect.fnUntraced(function*({ data, hosts, postgres }: DevnetConfig, folder: string) {
  if (postgres !== undefined) return { url: postgres, server: undefined }
  const fs = yield* FileSystem.FileSystem
  // Postgres may run as another user, who must be able to enter the temporary folder.
  if (data === undefined) yield* fs.chmod(folder, 0o711)
  const server = yield* startPostgres({
    folder: join(folder, "postgres"),
    settings: { max_connections: `${maxConnections * (hosts + others)}` }
  })
  return { url: server.url, server }
})

/**
 * Proving must leave enough CPU time to renew leases and run roles. Otherwise other hosts would consider a busy host
 * dead.
 */
export const hostNiceness = 10

export const hostName = (host: number): string => `host-${host + 1}`

/** The file with the URL of the hosts' database. */
const databaseFileIn = (data: string): string => join(data, "database.url")

const secretLength = 32

/** The folder of one of an operator's further hosts. */
export const hostFolder = (data: string, host: number): string => join(data, hostName(host))

/** Connects to an operator's hosts. */
export const reachHosts = Effect.fnUntraced(function*(database: SharedDatabase) {
  // The first host creates the secret. It is filled in here before any host can be reached.
  const secret = new Uint8Array(secretLength)
  const client = yield* Layer.build(ClusterClient.layer(database, Redacted.make(secret)))
  const { news } = Context.get(client, Database)
  const read = Effect.option(Effect.provideContext(SharedConfig.read, client))
  // A data folder that is used again has the configuration of an earlier run.
  const former = Option.match(yield* read, { onNone: () => 0, onSome: ({ publications }) => publications })
  const published = yield* Deferred.make<void>()
  yield* Stream.unwrap(news("operator")).pipe(
    Stream.mapEffect(() => Effect.map(read, Option.filter(({ publications }) => publications > former))),
    Stream.filter(Option.isSome),
    Stream.runHead,
    Effect.map(Option.flatten),
    Effect.andThen((config) => {
      if (Option.isSome(config)) secret.set(config.value.secret)
      return Deferred.succeed(published, undefined)
    }),
    Effect.forkScoped
  )
  const leases = Context.get(client, RoleLeases)
  return {
    transport: Context.get(client, RoleTransport),
    jobs: Context.get(client, Jobs),
    /** The holder of a role: the current one, then every change. */
    holder: (role: string) =>
      Stream.unwrap(news("roles")).pipe(Stream.mapEffect(() => leases.holder(role)), Stream.map(Option.getOrUndefined)),
    /** Completes when the first host has published the configuration for the others. */
    published: Deferred.await(published)
  }
})

export type SharedByHosts = Effect.Success<ReturnType<typeof reachHosts>>

/**
 * The processes of an operator's hosts. The first has the configuration file. The others need only the database and the
 * proving keys.
 */
export const makeHosts = Effect.fnUntraced(function*(
  { hosts, keys }: DevnetConfig,
  database: SharedDatabase,
  { published }: Pick<SharedByHosts, "published">,
  operator: {
    readonly name: string
    readonly data: string
    readonly config: string
    readonly key: string
    readonly workers: number
  }
) {
  const databaseFile = databaseFileIn(operator.data)
  yield* writePrivateFile(databaseFile, database)
  const joining = (host: number) => [
    "--database-file",
    databaseFile,
    "--name",
    hostName(host),
    "--data",
    hostFolder(operator.data, host),
    "--keys",
    resolve(keys),
    "--workers",
    String(operator.workers),
    "--niceness",
    String(hostNiceness),
    "--role",
    "prover",
    ...(host < controlHosts ? ["--role", "control", "--l1-key-file", operator.key] : [])
  ]
  return yield* Effect.forEach(Array.from({ length: hosts }, (_, host) => host), (host) =>
    makeHostProcess(
      `${operator.name} ${hostName(host)}`,
      host === 0 ? Effect.succeed(["--config", operator.config]) : Effect.as(published, joining(host))
    ))
})

/** The `cluster` section of the first host's configuration. */
export const clusterOf = (data: string) => ({
  database: databaseFileIn(data),
  name: hostName(0),
  listen: { host: "127.0.0.1", port: 0 }
})
