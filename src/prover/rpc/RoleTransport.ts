/**
 * The transport between roles: one server per role name and any number of clients (ND-2). Roles do not know which
 * transport they use.
 */
import { Context, type Effect, type Scope } from "effect"
import type { RpcClient, RpcServer } from "effect/rpc"

/** The roles of a node, in the order of the data flow. */
export const roleNames = [
  "checkpoint-watcher",
  "tree-planner",
  "prover-pool",
  "proof-exchange",
  "fee-controller",
  "settler",
  "reward-auditor"
] as const

export type RoleName = (typeof roleNames)[number]

/**
 * The services of the transport: the roles, the node as a whole, its jobs, the messages between a cluster's hosts, and
 * the calls of tools.
 */
export const serviceNames = [...roleNames, "node", "jobs", "cluster", "public-v1", "public-v2"] as const

export type ServiceName = (typeof serviceNames)[number]

export class RoleTransport extends Context.Service<RoleTransport, {
  /** Serves a name until the scope closes. A new server replaces the previous one. */
  readonly serve: (service: ServiceName) => Effect.Effect<RpcServer.Protocol["Service"], never, Scope.Scope>
  /**
   * Connects a client. Requests wait if the name has no server yet. They fail with `RpcClientError`, and must be
   * retried, if the transport cannot wait or the server stops.
   */
  readonly connect: (service: ServiceName) => Effect.Effect<RpcClient.Protocol["Service"], never, Scope.Scope>
}>()("lignum/RoleTransport") {}
