/**
 * The port of a node's API. It opens before the node's roles run, because a start may wait for the contracts or a
 * signer without a limit.
 */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { Effect, Layer, type Option, Scope } from "effect"
import { HttpRouter, HttpServerError, HttpServerRequest, HttpServerResponse } from "effect/http"
import type { Alarm } from "../../domain/Alarm.ts"
import { PortNotOpened } from "../rpc/HttpRpc.ts"
import { listenHttp, type RouteServices } from "../../platform/net/HttpListener.ts"
import type { Address } from "../../platform/net/SecureSocket.ts"
import { probes } from "../../platform/monitor/Probes.ts"
import { refusalOf, securityHeaders } from "../../platform/monitor/RequestGuard.ts"
import { activeAlarm, isBlocking, type ShownAlarm } from "../../platform/monitor/Health.ts"
import { conditionFamily, formatMetrics, metricsType, processFamilies } from "../../platform/monitor/Metrics.ts"
import { NotReady } from "./Api.ts"

/** The limits of the API's server. A client that stops reading is disconnected after a minute, and can resume. */
const limits = { connections: 256, silence: 60_000, evicts: true }

/** The answer to a request that comes before the node's roles run. */
export const starting = new NotReady({
  message: "the node is starting",
  cure: "Ask again in a few seconds. `/readyz` says what the node waits for."
})

/** Builds a JSON error response with the given HTTP status. */
const refuse = (status: number, { _tag, cure, message }: Record<"_tag" | "message" | "cure", string>) =>
  HttpServerResponse.jsonUnsafe({ _tag, message, cure }, { status })

/** Refusals in place of those of Effect's router, which are empty or plain text. */
const explained = new Map([
  refuse(404, {
    _tag: "Unknown",
    message: "the node serves nothing at this address with this method",
    cure: "See /api/v1/openapi.json for what it serves."
  }),
  refuse(413, {
    _tag: "RequestInvalid",
    message: "the request's body is too large",
    cure: "See /api/v1/openapi.json for what the request must contain."
  }),
  refuse(415, {
    _tag: "RequestInvalid",
    message: "the request's body is not JSON",
    cure: "Send the header `Content-Type: application/json`."
  })
].map((refusal) => [refusal.status, refusal]))

/** Replaces a 404, 413 or 415 response that is not JSON with a JSON error. Other responses are unchanged. */
const explain = (response: HttpServerResponse.HttpServerResponse) =>
  response.headers["content-type"] === "application/json" ? response : explained.get(response.status) ?? response

/** Refuses the requests of other sites, explains the router's refusals in JSON, and adds the security headers. */
const guard = (hostNames: ReadonlyArray<string>) =>
  HttpRouter.middleware((answer) =>
    Effect.flatMap(HttpServerRequest.HttpServerRequest, ({ headers }) => {
      const refusal = refusalOf(headers, hostNames)
      return refusal === undefined
        ? Effect.catchCause(
          answer,
          (cause) =>
            Effect.flatMap(
              HttpServerError.causeResponse(cause),
              ([response]) => explained.has(response.status) ? Effect.succeed(response) : Effect.failCause(cause)
            )
        )
        : Effect.succeed(
          refuse(403, {
            _tag: "Forbidden",
            message: `the request is refused, because ${refusal.reason}`,
            cure: refusal.cure
          })
        )
    }).pipe(Effect.map((response) => HttpServerResponse.setHeaders(explain(response), securityHeaders))), {
    global: true
  })

/**
 * Serves the metrics of a starting node. Without a blocking alarm it answers 503, so a start that hangs shows as a
 * failed scrape.
 */
const startMetrics = (alarms: ReadonlyArray<ShownAlarm>) => {
  if (!alarms.some(isBlocking)) return Effect.succeed(refuse(503, starting))
  const text = formatMetrics({ lignum_condition: conditionFamily(() => alarms), ...processFamilies }, undefined)
  return Effect.map(text, (body) => HttpServerResponse.text(body, { contentType: metricsType }))
}

type Routes = Layer.Layer<never, never, RouteServices>

/**
 * The router's options. A job's id has several hashes, so it is longer than the 100 characters that are allowed by
 * default.
 */
const routerConfig = { maxParamLength: 1_000 }

const handlerOf = (routes: Routes) =>
  HttpRouter.toHttpEffect(Layer.provide(routes, NodeHttpServer.layerHttpServices)).pipe(
    Effect.provideService(HttpRouter.RouterConfig, routerConfig)
  )

export interface ApiAddress extends Address {
  /** Further names under which clients reach the node, such as that of a proxy. */
  readonly hostNames: ReadonlyArray<string>
}

export interface ApiPort {
  readonly url: string
  /** Answers with these routes from now on. The port closes with the caller's scope. */
  readonly serve: (routes: Routes) => Effect.Effect<void, never, Scope.Scope>
  /** Also offers the node's state to readers that cannot reach the port. Only a cluster has another way. */
  readonly relay?: (stateJson: Effect.Effect<Option.Option<Uint8Array>>) => Effect.Effect<void, never, Scope.Scope>
}

/**
 * Opens the port until the scope closes. Port 0 picks a free one. Until `serve`, it answers the probes and `/metrics`,
 * and tells all other callers that the node is starting.
 *
 * @param alarms say what the start waits for
 */
export const openApiPort = Effect.fnUntraced(function*(
  { host, hostNames, port }: ApiAddress,
  alarms: Effect.Effect<ReadonlyArray<Alarm>> = Effect.succeed([])
): Effect.fn.Return<ApiPort, PortNotOpened, Scope.Scope> {
  const active = Effect.map(alarms, (all) => all.map(activeAlarm))
  const onlyProbes = yield* handlerOf(Layer.merge(
    probes(Effect.map(active, (all) => ({ starting: starting.message, alarms: all }))),
    HttpRouter.add("GET", "/metrics", Effect.flatMap(active, startMetrics))
  ))
  let handler: typeof onlyProbes = Effect.orElseSucceed(onlyProbes, () => refuse(503, starting))
  const routes = Layer.merge(
    HttpRouter.add("*", "/*", Effect.orDie(Effect.suspend(() => handler))),
    guard([host, ...hostNames])
  )
  const listening = yield* Scope.fork(yield* Effect.scope)
  const url = yield* listenHttp(routes, { host, port }, limits).pipe(
    Scope.provide(listening),
    Effect.mapError(({ reason }) => new PortNotOpened({ port, reason, otherwise: "in `api.port`" }))
  )
  return {
    url,
    serve: Effect.fnUntraced(function*(routes) {
      handler = yield* handlerOf(routes)
      // The port closes before the roles behind its routes stop.
      yield* Effect.addFinalizer((exit) => Scope.close(listening, exit))
    })
  }
})
