/**
 * Listens for the clients of `lignum rpc`, and refuses the requests that must not reach the L2 node.
 *
 * Unlike lignum's other servers, it keeps connections alive, because a JSON-RPC client sends many short requests.
 */
import { Effect, type Scope } from "effect"
import { once } from "node:events"
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from "node:http"
import type { AddressInfo } from "node:net"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { refusalOf } from "../../platform/monitor/RequestGuard.ts"
import { admitFairly } from "../../platform/net/FairAdmission.ts"
import { type Address, ListenFailed } from "../../platform/net/SecureSocket.ts"
import { errorCodes } from "./FailedCalls.ts"
import { type Outcome, refuse, type RpcProxy } from "./RpcProxy.ts"

/** The maximum number of connections, and of requests in flight. */
export const maxConcurrency = 1_024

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
  if (url !== "/" && !url!.startsWith("/?")) return [404, "lignum rpc takes JSON-RPC only at the path /"]
  const isCompressed = (headers["content-encoding"] ?? "identity") !== "identity"
  return isCompressed ? [415, "lignum rpc cannot read a compressed request. Send it uncompressed"] : undefined
}

/** Returns the HTTP handler that refuses bad or excess requests, gives GETs to the monitor, and proxies the rest. */
const makeListener = ({ hostNames, monitor, onOutcome, proxy }: RpcServerParts): RequestListener => {
  let underWay = 0
  const onClose = (): number => underWay--
  return (request: IncomingMessage, response: ServerResponse): void => {
    const refusal = findRefusal(request, hostNames)
    if (refusal !== undefined) return onOutcome(refuse(response, refusal[0], errorCodes.invalidRequest, refusal[1]))
    if (request.method === "GET" || request.method === "HEAD") return monitor(request, response)
    if (underWay >= maxConcurrency) {
      const message = `${maxConcurrency} requests already wait for the L2 node. Try again later`
      return onOutcome(refuse(response, 429, errorCodes.limit, message))
    }
    underWay++
    response.on("close", onClose)
    void proxy.answer(request, response).then(onOutcome)
  }
}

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
  const server = createServer({
    headersTimeout: 10_000,
    requestTimeout: 30_000,
    connectionsCheckingInterval: 1_000,
    keepAliveTimeout: 120_000,
    shouldUpgradeCallback: () => false
  }, makeListener(parts))
  server.setTimeout(silenceMillis).on("connection", admitFairly(maxConcurrency))
  // The system may fail to accept a connection, as when it lacks memory. The server listens on.
  server.on("error", () => {})
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close().closeAllConnections()))
  yield* Effect.tryPromise({
    try: () => once(server.listen(at), "listening"),
    catch: (error) => new ListenFailed({ address: at, reason: innermostReason(error) })
  })
  return urlOf(server)
})
