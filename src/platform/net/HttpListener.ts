/**
 * Serves routes over HTTP, with limits against slow and numerous clients.
 */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { ByteSize, Context, Duration, Effect, type FileSystem, Layer, type Path, type Scope } from "effect"
import { type Etag, HttpIncomingMessage, type HttpPlatform, HttpRouter, HttpServer } from "effect/http"
import { createServer } from "node:http"
import { innermostReason } from "../errors/InnermostReason.ts"
import { admitFairly } from "./FairAdmission.ts"
import { type Address, ListenFailed } from "./SecureSocket.ts"

/** The maximum size of a request's body. */
const maxRequest = ByteSize.kibibytes(64)

export interface ListenerLimits {
  /** The maximum number of connections. Further ones are refused, unless `evicts` is set. */
  readonly connections: number
  /** Whether a further connection evicts another one, instead of being refused. */
  readonly evicts?: boolean
  /**
   * How long a connection may transfer nothing, in milliseconds. This drops clients that have stopped reading. Default:
   * no limit.
   */
  readonly silence?: number
}

/**
 * Makes an HTTP server with limits. A request must arrive completely within ten seconds. Each connection serves one
 * request: HTTP/1.1 lets a client send any number of them without waiting for an answer, and each would start a stream.
 * Nor may a client upgrade its connection, because that would end all limits.
 */
const limitedServer = ({ connections, evicts = false, silence = 0 }: ListenerLimits) =>
  Object.assign(
    createServer({
      headersTimeout: 5_000,
      requestTimeout: 10_000,
      connectionsCheckingInterval: 1_000,
      shouldUpgradeCallback: () => false
    }),
    {
      maxConnections: evicts ? Infinity : connections,
      maxRequestsPerSocket: 1,
      timeout: silence
    }
  ).on("dropRequest", (_, socket) => socket.destroy()).on("connection", admitFairly(evicts ? connections : Infinity))
    // The system may fail to accept a connection, as when it lacks memory. The server listens on.
    .on("error", () => {})

/** What routes may use. */
export type RouteServices =
  | HttpRouter.HttpRouter
  | HttpPlatform.HttpPlatform
  | Etag.Generator
  | FileSystem.FileSystem
  | Path.Path

/** Serves the routes until the scope closes. Returns the URL. Port 0 picks a free one. */
export const listenHttp = Effect.fnUntraced(function*(
  routes: Layer.Layer<never, never, RouteServices>,
  at: Address,
  limits: ListenerLimits
): Effect.fn.Return<string, ListenFailed, Scope.Scope> {
  // Streams may never end by themselves, so closing must not wait for their readers.
  const server = NodeHttpServer.layerServer(() => limitedServer(limits), {
    ...at,
    gracefulShutdownTimeout: Duration.millis(200)
  })
  const built = yield* Layer.build(
    HttpRouter.serve(routes, { disableLogger: true, disableListenLog: true }).pipe(
      Layer.provide(Layer.succeed(HttpIncomingMessage.MaxBodySize, maxRequest)),
      Layer.provideMerge(server),
      Layer.provide(NodeHttpServer.layerHttpServices)
    )
  ).pipe(Effect.mapError((error) => new ListenFailed({ address: at, reason: innermostReason(error) })))
  return HttpServer.formatAddress(Context.get(built, HttpServer.HttpServer).address)
})
