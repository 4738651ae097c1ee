/**
 * Serves a node over HTTP: the API, the page, the probes of service managers, and the metrics.
 */
import { Effect, Layer, Option, Redacted, type Scope, Stream } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { HttpApiBuilder, HttpApiMiddleware } from "effect/http-api"
import { timingSafeEqual } from "node:crypto"
import { JobsDesk } from "../jobs/JobsDesk.ts"
import { Jobs, JobState, type JobUnknown } from "../jobs/Jobs.ts"
import type { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import { NodeService } from "../node/NodeService.ts"
import type { Roles } from "../node/ProverNode.ts"
import { nodePage } from "./page/NodePage.ts"
import { RewardAuditor } from "../roles/auditor/RewardAuditor.ts"
import type { Store } from "../store/Store.ts"
import type { Secret } from "../../platform/net/SecureSocket.ts"
import { Api, Authorised, Explained, RequestInvalid, TokenMissing, Unknown } from "./Api.ts"
import { type ApiPort, starting } from "./ApiPort.ts"
import { type EventLog, makeEventLog } from "./EventLog.ts"
import { metricsOf } from "./Metrics.ts"
import { withDebugLog } from "./DebugLog.ts"
import { makeFreshness, type Polls } from "./Freshness.ts"
import { CheckpointWatcher } from "../roles/watcher/CheckpointWatcher.ts"
import { nodeChanges, PolledViews } from "./nodeChanges.ts"
import { metricsType } from "../../platform/monitor/Metrics.ts"
import { pageRoutes } from "../../platform/monitor/PageRoutes.ts"
import type { Health } from "../../platform/monitor/Health.ts"
import { probes } from "../../platform/monitor/Probes.ts"
import { heartbeatInterval } from "../../platform/net/Silence.ts"

/** The keep-alive comment, by which a client tells a quiet stream from a dead connection. */
const comment = new TextEncoder().encode(":\n\n")

/** Builds a server-sent events response, with a keep-alive comment at every heartbeat interval. */
const eventStream = (events: Stream.Stream<Uint8Array>) =>
  HttpServerResponse.stream(
    Stream.merge(events, Stream.map(Stream.tick(heartbeatInterval), () => comment), { haltStrategy: "left" }),
    { contentType: "text/event-stream", headers: { "cache-control": "no-store", "x-accel-buffering": "no" } }
  )

/** Refreshes the state before a reader gets it, and for as long as a reader follows it. */
const refreshing = (log: EventLog, refresh: Effect.Effect<void>): EventLog => {
  const refreshes = Stream.drain(Stream.mapEffect(Stream.tick(heartbeatInterval), () => refresh))
  return {
    state: log.state,
    stateJson: Effect.andThen(refresh, log.stateJson),
    follow: (lastId) =>
      Stream.unwrap(Effect.as(refresh, Stream.merge(log.follow(lastId), refreshes, { haltStrategy: "left" })))
  }
}

const noBlock = (block: number) =>
  new Unknown({
    message: `the node knows no update that proved block ${block}`,
    cure: "Ask for a block that is settled. The node knows the newest updates, and its own once their reward is final."
  })

const noJob = ({ message }: JobUnknown) => new Unknown({ message, cure: "Look up the job's id: `lignum jobs list`." })

const noProofFile = new Unknown({
  message: "the node has no file of this proof",
  cure: "Ask for a proof that a job names."
})

/** Implements the read-only endpoints: state, events, updates, rewards and jobs. */
const reading = (log: EventLog) =>
  HttpApiBuilder.group(
    Api,
    "reading",
    Effect.fnUntraced(function*(handlers) {
      const node = yield* NodeService
      const jobs = yield* JobsDesk
      const state = Effect.flatMap(
        log.state,
        Option.match({ onNone: () => Effect.fail(starting), onSome: Effect.succeed })
      )
      return handlers
        .handle("state", () =>
          Effect.flatMap(
            log.stateJson,
            Option.match({
              onNone: () => Effect.fail(starting),
              onSome: (json) => Effect.succeed(HttpServerResponse.uint8Array(json, { contentType: "application/json" }))
            })
          ))
        .handle("events", ({ headers }) => Effect.succeed(eventStream(log.follow(headers["last-event-id"]))))
        .handle("update", ({ params: { block } }) =>
          Effect.gen(function*() {
            const { forest: { updates } } = yield* state
            const update = updates.find(({ from, to }) => from < block && block <= to) ?? null
            const own = Option.getOrNull(yield* node.updateOf({ block }))
            return update === null && own === null ? yield* noBlock(block) : { update, own }
          }))
        .handle(
          "rewards",
          ({ query: { belowNonce, most = 100 } }) =>
            node.earnings({ most, ...(belowNonce === undefined ? {} : { belowNonce }) })
        )
        .handle(
          "jobs",
          ({ query: { most = 100, state } }) =>
            jobs.list({ states: state === undefined ? JobState.literals : [state], most })
        )
        .handle("job", ({ params }) => Effect.mapError(jobs.show(params), noJob))
    })
  )

/** Implements the endpoints that need the token: operator actions, job inputs and proof files. */
const acting = (log: EventLog) =>
  HttpApiBuilder.group(
    Api,
    "acting",
    Effect.fnUntraced(function*(handlers) {
      const node = yield* NodeService
      const jobs = yield* JobsDesk
      const auditor = yield* RewardAuditor
      return handlers
        .handle("reprice", ({ payload }) => node.reprice(payload))
        .handle("retry", ({ params }) => Effect.mapError(jobs.retry(params), noJob))
        .handle("endPauses", () => jobs.endPauses())
        .handle("forget", ({ params }) => jobs.forget(params))
        .handle("jobSpec", ({ params }) => Effect.mapError(jobs.spec(params), noJob))
        .handle(
          "proofFile",
          ({ params }) =>
            jobs.proofFile(params).pipe(Effect.flatMap(Effect.fromOption), Effect.mapError(() => noProofFile))
        )
        .handle("restart", ({ params: { role } }) =>
          Effect.gen(function*() {
            const { node: { roles } } = yield* Effect.flatMap(
              log.state,
              Option.match({ onNone: () => Effect.fail(starting), onSome: Effect.succeed })
            )
            // A cluster has a proving worker on each host, and lists none of them among its roles.
            const names = [...new Set(["proving-worker", ...roles.map(({ name }) => name)])]
            if (names.includes(role)) return yield* node.restart({ role })
            return yield* new Unknown({
              message: `the node has no role ${JSON.stringify(role)}`,
              cure: `Name one of ${names.join(", ")}.`
            })
          }))
        .handle("claim", () => auditor.claim())
    })
  )

/** Middleware that answers a malformed request with `RequestInvalid`. An unencodable response is a defect. */
const explained = HttpApiMiddleware.layerSchemaErrorTransform(
  Explained,
  (error) =>
    error.kind === "Body" || error.kind === "ResponseHeaders"
      ? Effect.die(error.cause)
      : Effect.fail(
        new RequestInvalid({
          message: error.cause.message,
          cure: "See /api/v1/openapi.json for what the request must contain."
        })
      )
)

/** Middleware that compares the bearer token in constant time, and fails with `TokenMissing` if it differs. */
const authorised = (token: Secret) => {
  const right = Buffer.from(Redacted.value(token).toHex())
  return Layer.succeed(Authorised, {
    token: (effect, { credential }) => {
      const given = Buffer.from(Redacted.value(credential).toLowerCase())
      return given.length === right.length && timingSafeEqual(given, right) ? effect : Effect.fail(
        new TokenMissing({
          message: "the request lacks the right token",
          cure:
            "Send the header `Authorization: Bearer TOKEN` with the token of `api.tokenFile`, by default `api.token` in the node's data folder."
        })
      )
    }
  })
}

/** Returns what the health probes report: why the node is still starting, if it is, and its alarms. */
const healthOf = (log: EventLog, waitsFor: Effect.Effect<string | undefined>) =>
  Effect.zipWith(
    log.state,
    waitsFor,
    (state, why): Health =>
      Option.isNone(state)
        ? { starting: starting.message, alarms: [] }
        : { starting: why, alarms: state.value.node.alarms }
  )

/** Answers with the node's Prometheus metrics, or with 503 while the node has no state yet. */
const metrics = (log: EventLog) =>
  Effect.flatMap(
    log.state,
    Option.match({
      onNone: () => Effect.succeed(HttpServerResponse.text("", { status: 503 })),
      onSome: (state) =>
        Effect.map(metricsOf(state), (text) => HttpServerResponse.text(text, { contentType: metricsType }))
    })
  )

/**
 * Serves the API at an open port until the scope closes.
 *
 * @param token that actions need
 * @param waitsFor says why the process is not ready, before an alarm does
 * @param polls keep the state fresh while it has a reader
 */
export const serveApi = Effect.fnUntraced(function*(
  port: ApiPort,
  token: Secret,
  waitsFor: Effect.Effect<string | undefined> = Effect.undefined,
  polls?: Polls
): Effect.fn.Return<void, never, Roles | NodeService | Jobs | Store | LedgerSource | Scope.Scope> {
  const services = yield* Effect.context<Roles | NodeService | Jobs | Store>()
  const { changes, refresh } = yield* makeFreshness(polls, (yield* CheckpointWatcher).changes())
  const log = yield* Effect.provideService(makeEventLog(withDebugLog(nodeChanges)), PolledViews, changes)
  const fresh = refreshing(log, refresh)
  yield* port.relay?.(fresh.stateJson) ?? Effect.void
  const api = HttpApiBuilder.layer(Api, { openapiPath: "/api/v1/openapi.json" }).pipe(
    Layer.provide([reading(fresh), acting(log)]),
    Layer.provide([explained, authorised(token), JobsDesk.layer]),
    Layer.provide(Layer.succeedContext(services))
  )
  yield* port.serve(
    Layer.mergeAll(
      api,
      probes(healthOf(log, waitsFor)),
      HttpRouter.add("GET", "/metrics", Effect.andThen(refresh, metrics(log))),
      pageRoutes(nodePage, ["/*"])
    )
  )
})
