/**
 * Finds the state that `lignum status` shows: at a node's API, or through a cluster's database.
 */
import { Effect, Layer, Option, type Redacted, type Scope, Stream } from "effect"
import { valueAt } from "../../platform/config/ConfigurationFields.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { NodeSilent } from "../../prover/api/ApiClient.ts"
import type { NodeState } from "../../prover/api/NodeState.ts"
import { merged, readDatabaseUrl } from "../../prover/node/NodeConfig.ts"
import { readDatabaseFile } from "../../prover/store/DatabaseUrl.ts"
import { configurationOrOperator, readConfigurationSources } from "./configuration.ts"
import { askNode, type Given, namedUrl, runningNode } from "./runningNode.ts"

export const watchedNode = { ...runningNode, databaseFile: configurationOrOperator.joinFile }

interface Selection extends Given {
  readonly databaseFile: Option.Option<string>
}

interface Watched {
  readonly state: Effect.Effect<NodeState, Error, Scope.Scope>
  /** The state, then after every change. */
  readonly states: Stream.Stream<NodeState, Error>
}

/**
 * Reads the state through a cluster's database. It connects lazily, so that the status of a single node does not load
 * the code for Postgres.
 */
const throughDatabase = (url: Redacted.Redacted<string>): Watched => {
  const open = Effect.gen(function*() {
    const { layer } = yield* Effect.promise(() => import("../../prover/store/PostgresDatabase.ts"))
    const relay = yield* Effect.promise(() => import("../../prover/cluster/StateRelay.ts"))
    return { ...relay, database: yield* Layer.build(layer(url)) }
  })
  return {
    state: Effect.flatMap(open, ({ database, relayedState }) => Effect.provideContext(relayedState, database)),
    states: Stream.unwrap(
      Effect.map(open, ({ database, relayedStates }) => Stream.provideContext(relayedStates, database))
    )
  }
}

/** Returns the configured database's URL, unless the operator has given an API's address. */
const configuredDatabase = Effect.fnUntraced(function*(given: Given) {
  if ((yield* namedUrl(given)) !== undefined) return undefined
  const database = valueAt(merged(yield* readConfigurationSources(given)), "cluster.database")
  return typeof database === "string" ? yield* readDatabaseUrl(database) : undefined
}, Effect.orElseSucceed(() => undefined))

/** Whether the error is `NodeSilent`, which means that the node's API does not answer. */
const isSilent = (error: unknown): boolean => error instanceof NodeSilent

/**
 * Returns the state of the selected node. A cluster's API on this machine is tried first, because it also answers while
 * the database is down.
 */
export const watchNode = Effect.fnUntraced(function*({ databaseFile, ...given }: Selection) {
  if (Option.isSome(databaseFile)) {
    const named = yield* readDatabaseFile(databaseFile.value)
    if (Option.isNone(given.config) && Option.isNone(given.url)) return throughDatabase(named)
    const reason = "--config or --url names a node too: give only one"
    return yield* new ConfigurationUnusable({ path: "--database-file", reason })
  }
  const url = yield* configuredDatabase(given)
  if (url === undefined) return (yield* askNode(given)) satisfies Watched
  const cluster = throughDatabase(url)
  const api = yield* Effect.option(askNode(given))
  if (Option.isNone(api)) return cluster
  const { state, states }: Watched = api.value
  return {
    state: Effect.catchIf(state, isSilent, () => cluster.state),
    // The API's stream ends when the role `node` moves.
    states: Stream.concat(Stream.catchIf(states, isSilent, () => Stream.empty), cluster.states)
  }
}, Effect.map((watched: Watched) => watched))
