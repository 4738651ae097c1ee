/**
 * Access to an operator's cluster from outside: its roles and its jobs. It runs no part of the cluster.
 */
import { Effect, Layer, type Redacted } from "effect"
import { type Jobs, OutputCheck, OutputInvalid } from "../jobs/Jobs.ts"
import * as SqlJobs from "../jobs/SqlJobs.ts"
import { RoleTransport } from "../rpc/RoleTransport.ts"
import type { Secret } from "../../platform/net/SecureSocket.ts"
import type { Database } from "../store/Database.ts"
import * as PostgresDatabase from "../store/PostgresDatabase.ts"
import { RoleLeases } from "../store/RoleLeases.ts"
import { connecting, RoleHolders } from "./ClusterTransport.ts"

/** An `OutputCheck` that rejects every job's output, because this client must not accept results. */
const acceptsNothing = Layer.succeed(
  OutputCheck,
  ({ id }) => Effect.fail(new OutputInvalid({ job: id, reason: "this client accepts no results" }))
)

/**
 * Connects a tool to a cluster's roles and jobs.
 *
 * @param secret the cluster's secret. `SharedConfig.read` returns it for hosts that `lignum node` started.
 */
export const layer = (
  database: Redacted.Redacted<string>,
  secret: Secret
): Layer.Layer<RoleTransport | RoleHolders | RoleLeases | Jobs | Database, PostgresDatabase.DatabaseUnusable> =>
  Layer.mergeAll(
    Layer.effect(RoleTransport, connecting(secret)),
    Layer.provide(SqlJobs.layer, acceptsNothing)
  ).pipe(
    Layer.provideMerge(RoleHolders.layer),
    Layer.provideMerge(RoleLeases.layer),
    Layer.provideMerge(PostgresDatabase.layer(database))
  )
