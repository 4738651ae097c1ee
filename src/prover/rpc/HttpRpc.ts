/**
 * Serves a role's RPC over HTTP, one line of JSON per message, on loopback only. It needs no secret, so it must serve
 * only public data and change nothing.
 */
import { Cause, type Context, type Duration, Effect, Layer, Runtime, Schema, type Scope } from "effect"
import type { HttpRouter } from "effect/http"
import { type Rpc, RpcClient, RpcClientError, type RpcGroup, RpcSerialization, RpcServer } from "effect/rpc"
import * as PasswordClient from "../../platform/net/PasswordClient.ts"
import { listenHttp } from "../../platform/net/HttpListener.ts"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { handlersOf, type RoleShape } from "./RoleService.ts"
import { listenCure, listenExitCode, listenProblem } from "../../domain/ListenFault.ts"

const path = "/rpc"
const host = "127.0.0.1"

/** Each RPC's definition limits the time for the answer. */
const limits = { connections: 256 }

/** The port cannot be opened. Nothing was changed. */
export class PortNotOpened extends Schema.TaggedError<PortNotOpened>()("PortNotOpened", {
  port: Schema.Int,
  reason: Schema.String,
  /** How to choose another port, as in "with --rpc-port". */
  otherwise: Schema.String
}) {
  override readonly [Runtime.errorExitCode]: number = listenExitCode(this.reason)

  override get message() {
    return `${listenProblem(`port ${this.port}`, this.reason)}: ${listenCure(this.reason, this.otherwise)}`
  }
}

/** No node answers at this address, or it runs an incompatible version. Nothing was changed. */
export class NodeUnreachable
  extends Schema.TaggedError<NodeUnreachable>()("NodeUnreachable", { url: Schema.String, reason: Schema.String })
{
  override get message() {
    return `no lignum node answers at ${this.url} (${this.reason}): start one with \`lignum devnet --rpc-port PORT\`, which prints its address`
  }
}

/**
 * Serves a role on a loopback port until the scope closes, and returns the address.
 *
 * @param tag the role, or a client of it
 * @param port 0 picks a free one
 * @param otherwise tells the operator how to choose another port, by default "with --rpc-port"
 */
export const serveOverHttp = Effect.fnUntraced(function*<Rpcs extends Rpc.Any, Self>(
  group: RpcGroup.RpcGroup<Rpcs>,
  tag: Context.Key<Self, RoleShape<RpcGroup.RpcGroup<Rpcs>>>,
  port: number,
  otherwise = "with --rpc-port"
): Effect.fn.Return<string, PortNotOpened, Self | Scope.Scope> {
  const handlers = Layer.provide(handlersOf(group, tag), Layer.succeed(tag, yield* tag))
  const routes = RpcServer.layerHttp({ group, path, protocol: "http", disableFatalDefects: true }).pipe(
    Layer.provide([handlers, RpcSerialization.layerNdjson])
  ) as Layer.Layer<never, never, HttpRouter.HttpRouter>
  return yield* Effect.mapError(
    listenHttp(routes, { host, port }, limits),
    ({ reason }) => new PortNotOpened({ port, reason, otherwise })
  )
})

/**
 * Calls a role that {@link serveOverHttp} serves.
 *
 * @param url the address that `serveOverHttp` returned
 * @param patience time limit for all calls together
 */
export const callOverHttp = <Rpcs extends Rpc.Any, A, E>(
  group: RpcGroup.RpcGroup<Rpcs>,
  url: string,
  use: (client: RpcClient.RpcClient<Rpcs, RpcClientError.RpcClientError>) => Effect.Effect<A, E>,
  patience: Duration.Input = "10 seconds"
): Effect.Effect<A, E | NodeUnreachable> => {
  const unreachable = (reason: string) => new NodeUnreachable({ url, reason })
  const protocol = RpcClient.layerProtocolHttp({ url: `${url.replace(/\/+$/, "")}${path}` }).pipe(
    Layer.provide([PasswordClient.layer, RpcSerialization.layerNdjson])
  )
  const client = RpcClient.make(group) as Effect.Effect<
    RpcClient.RpcClient<Rpcs, RpcClientError.RpcClientError>,
    never,
    RpcClient.Protocol | Scope.Scope
  >
  return client.pipe(
    Effect.flatMap(use),
    Effect.scoped,
    Effect.provide(protocol),
    Effect.timeoutOrElse({ duration: patience, orElse: () => Effect.fail(unreachable("it did not answer in time")) }),
    // A server that speaks another protocol causes a decoding defect.
    Effect.catchCause((cause): Effect.Effect<A, E | NodeUnreachable> => {
      const error = Cause.squash(cause)
      return Cause.hasDies(cause) || error instanceof RpcClientError.RpcClientError
        ? Effect.fail(unreachable(innermostReason(error)))
        : Effect.failCause(cause)
    })
  )
}
