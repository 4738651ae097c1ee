/**
 * Listens for the clients of `lignum rpc`, and refuses the requests that must not reach the L2 node.
 *
 * Unlike lignum's other servers, it keeps connections alive, because a JSON-RPC client sends many short requests.
 */
import { Effect, type Scope } from "effect"
import { once } from "node:events"
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from "node:http"
import { type AddressInfo, Server as NetServer } from "node:net"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { refusalOf } from "../../platform/monitor/RequestGuard.ts"
import { type Address, ListenFailed } from "../../platform/net/SecureSocket.ts"
import { Connections } from "./Connections.ts"
import { Exchange, Load, maxConcurrency } from "./Load.ts"
import { errorCodes, Refusal, sendRefusal } from "./Responses.ts"
import type { Outcome, RpcProxy } from "./RpcProxy.ts"

/** The maximum number of connections. It exceeds the limit of requests, so that a further client gets 429. */
export const maxConnections = 4 * maxConcurrency

/** How long a stop waits for the calls under way. */
const stopTimeout = "10 seconds"

const rootPath = /^\/(\?|$)/
const settledPath = /^\/settled\/?(\?|$)/

/** How long a connection may transfer nothing. A node can take minutes to trace a block. */
const silenceMillis = 300_000

export interface RpcServerParts {
  readonly proxy: RpcProxy
  /** Answers the requests with `GET` or `HEAD`: the probes and the metrics. */
  readonly monitor: RequestListener
  /** Names beside `localhost` under which clients reach the server. */
  readonly hostNames: ReadonlyArray<string>
  readonly onOutcome: (outcome: Outcome) => void
}

/** Returns the HTTP status and the reason for refusing a request, or undefined if it may proceed. */
const findRefusal = (
  { headers, method, url }: IncomingMessage,
  hostNames: ReadonlyArray<string>
): readonly [status: number, reason: string] | undefined => {
  // The node sees only its own name, so it cannot notice DNS rebinding by itself.
  const wrongHost = refusalOf({ host: headers.host }, hostNames, "If that name is yours, pass it with `--host-name`.")
  if (wrongHost !== undefined) return [403, `the request is refused, because ${wrongHost.reason}. ${wrongHost.cure}`]
  if (headers.upgrade?.toLowerCase().includes("websocket")) {
    return [400, "lignum rpc serves no WebSockets, because they would bypass its tags. Use an http:// URL, and poll"]
  }
  if (method === "GET" || method === "HEAD") return undefined
  if (method !== "POST" && method !== "OPTIONS") return [405, "lignum rpc takes JSON-RPC only by POST"]
  const isKnownPath = rootPath.test(url!) || settledPath.test(url!)
  if (!isKnownPath) return [404, "lignum rpc takes JSON-RPC only at the paths / and /settled"]
  const isCompressed = (headers["content-encoding"] ?? "identity") !== "identity"
  return isCompressed ? [415, "lignum rpc cannot read a compressed request. Send it uncompressed"] : undefined
}

/** Returns the HTTP handler that refuses bad or excess requests, gives GETs to the monitor, and proxies the rest. */
const makeListener = (
  { hostNames, monitor, onOutcome, proxy }: RpcServerParts,
  connections: Connections
): RequestListener => {
  const load = new Load()
  const crowded = `${maxConcurrency} requests already wait for the L2 node. Try again later`
  const refuse = (response: ServerResponse, status: number, code: number, reason: string): void => {
    connections.track(response)
    sendRefusal(response, new Refusal(status, code, reason))
    onOutcome("refused")
  }
  return (request: IncomingMessage, response: ServerResponse): void => {
    const refusal = findRefusal(request, hostNames)
    if (refusal !== undefined) return refuse(response, refusal[0], errorCodes.invalidRequest, refusal[1])
    if (request.method === "GET" || request.method === "HEAD") {
      connections.track(response)
      return monitor(request, response)
    }
    if (load.requests >= maxConcurrency) return refuse(response, 429, errorCodes.limit, crowded)
    const exchange = new Exchange(load, response)
    connections.track(response, () => exchange.onClosed())
    void proxy.answer(exchange, settledPath.test(request.url!) ? "/settled" : "/").then((outcome) => {
      exchange.onProcessed()
      onOutcome(outcome)
    })
  }
}

/** Stops listening, lets the calls under way end within `stopTimeout`, and then closes all connections. */
const stopServer = Effect.fnUntraced(function*(server: Server, connections: Connections): Effect.fn.Return<void> {
  // The HTTP server's own `close` would cut the answers that are complete, but that their clients still read.
  NetServer.prototype.close.call(server)
  yield* Effect.timeoutOption(Effect.promise(() => connections.drain()), stopTimeout)
  server.close().closeAllConnections()
})

/** Returns the http:// URL at which a server listens. */
const urlOf = (server: Server): string => {
  const { address, family, port } = server.address() as AddressInfo
  return `http://${family === "IPv6" ? `[${address}]` : address}:${port}`
}

/** Serves until the scope closes, and returns the URL. Port 0 picks a free one. */
export const listenRpc = Effect.fnUntraced(function*(
  parts: RpcServerParts,
  at: Address
): Effect.fn.Return<string, ListenFailed, Scope.Scope> {
  const connections = new Connections(maxConnections)
  const server = createServer({
    headersTimeout: 10_000,
    requestTimeout: 30_000,
    connectionsCheckingInterval: 1_000,
    keepAliveTimeout: 120_000,
    shouldUpgradeCallback: () => false
  }, makeListener(parts, connections))
  server.setTimeout(silenceMillis).on("connection", (socket) => connections.onConnection(socket))
  // The system may fail to accept a connection, as when it lacks memory. The server listens on.
  server.on("error", () => {})
  yield* Effect.addFinalizer(() => stopServer(server, connections))
  yield* Effect.tryPromise({
    try: () => once(server.listen({ ...at, backlog: maxConnections }), "listening"),
    catch: (error) => new ListenFailed({ address: at, reason: innermostReason(error) })
  })
  return urlOf(server)
})
