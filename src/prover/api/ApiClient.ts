/**
 * The client of a running node's HTTP API.
 */
import { Effect, flow, Option, type Redacted, Runtime, Schema, Stream } from "effect"
import { HttpClient, HttpClientRequest, HttpClientResponse } from "effect/http"
import { HttpApiClient } from "effect/http-api"
import type { BlockNumber } from "../../domain/Amount.ts"
import type { ProofId } from "../../domain/Hash.ts"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import * as PasswordClient from "../../platform/net/PasswordClient.ts"
import { type JobId, type JobState, JobUnknown } from "../jobs/Jobs.ts"
import { afterChange } from "./afterChange.ts"
import { Api, NotReady, TokenMissing, Unknown } from "./Api.ts"
import type { NodeState, StateChange } from "./NodeState.ts"
import { ServerSilent } from "../../platform/net/Silence.ts"

/** No node answers at this address. */
export class NodeSilent extends Schema.TaggedError<NodeSilent>()("NodeSilent", {
  url: Schema.String,
  reason: Schema.String,
  /** Set if the connection stayed open. Otherwise nothing was changed. */
  hangs: Schema.optionalKey(Schema.Boolean)
}) {
  override get message() {
    if (this.hangs) {
      return `the state of the node at ${this.url} is unknown, because ${this.reason}: ` +
        "check the connection to it, and restart the node if it hangs"
    }
    return `no lignum node answers at ${this.url} (${this.reason}): start it with \`lignum node\`, which prints its address, or name another one with --url`
  }
}

/** Timeout for the state, which a node has in memory. It leaves a command time to try a cluster's database instead. */
const stateSeconds = 10

/** Converts a request's error into `NodeSilent`, with `hangs` set if the connection stayed open without an answer. */
const silenceAt = (url: string, error: unknown): NodeSilent => {
  const reason = innermostReason(error)
  return new NodeSilent({ url, reason, hangs: reason === new ServerSilent().message })
}

/** The node's roles do not run yet. */
class NodeStarting extends Schema.TaggedError<NodeStarting>()("NodeStarting", {
  url: Schema.String,
  /** The alarms that hold the start up, each with its cure. */
  alarms: Schema.Array(Schema.String)
}) {
  override readonly [Runtime.errorExitCode] = 1

  override get message() {
    if (this.alarms.length > 0)
      return ["the node is starting: it has these alarms meanwhile.", ...this.alarms].join("\n")
    return `the node is starting: run this again in a few seconds, or see what it waits for at ${this.url}/readyz`
  }
}

const Readiness = Schema.Struct({
  reasons: Schema.Array(Schema.Struct({ code: Schema.String, message: Schema.String, cure: Schema.String }))
})

/** Reads from a starting node's `/readyz` what it waits for. */
const explainStart = (url: string): Effect.Effect<NodeStarting> =>
  HttpClient.get(new URL("/readyz", url), { acceptJson: true }).pipe(
    Effect.flatMap(HttpClientResponse.schemaBodyJson(Readiness)),
    Effect.map(({ reasons }) =>
      reasons.flatMap(({ code, cure, message }) => code === "NotReady" ? [] : [`${message}. ${cure}`])
    ),
    Effect.timeout("5 seconds"),
    Effect.orElseSucceed(() => []),
    Effect.map((alarms) => new NodeStarting({ url: new URL(url).origin, alarms })),
    Effect.provide(PasswordClient.layer)
  )

/** The token's file has changed since the node started. Nothing was changed. */
export class TokenRefused extends Schema.TaggedError<TokenRefused>()("TokenRefused", { url: Schema.String }) {
  override get message() {
    return `the node at ${this.url} refuses the token in \`api.tokenFile\`: name the file that it started with, or restart it`
  }
}

const withToken = (token: Redacted.Redacted<string> | undefined) => (client: HttpClient.HttpClient) =>
  token === undefined ? client : HttpClient.mapRequest(client, HttpClientRequest.bearerToken(token))

/** Marks the request for events as a stream, so that the limit on an answer's size does not apply. */
const markEvents = (request: HttpClientRequest.HttpClientRequest): HttpClientRequest.HttpClientRequest =>
  request.url.endsWith("/events") ? HttpClientRequest.accept(request, "text/event-stream") : request

/**
 * Makes a client of the node at an address.
 *
 * @param token for actions and for the inputs of jobs
 */
export const connectApi = (url: string, token?: Redacted.Redacted<string>) =>
  Effect.map(
    HttpApiClient.make(Api, {
      baseUrl: url,
      transformClient: flow(withToken(token), HttpClient.mapRequest(markEvents))
    }),
    (api) => {
      const { origin } = new URL(url)
      const unanswered = (error: unknown) =>
        error instanceof NotReady ? new NodeStarting({ url: origin, alarms: [] }) : silenceAt(origin, error)
      const explained = (error: unknown): Effect.Effect<never, NodeStarting | NodeSilent> =>
        error instanceof NotReady ? Effect.flatMap(explainStart(url), Effect.fail) : Effect.fail(unanswered(error))
      const refused = (error: unknown) => {
        return error instanceof TokenMissing ? new TokenRefused({ url: origin }) : unanswered(error)
      }
      const aboutJob = (job: JobId) => {
        return Effect.mapError((error: unknown) => error instanceof Unknown ? new JobUnknown({ job }) : refused(error))
      }
      return {
        /** The newest jobs, in one state or in all. */
        jobs: (state: JobState | undefined, most: number) =>
          Effect.mapError(api.jobs({ query: { state, most } }), unanswered),
        job: (job: JobId) => api.job({ params: { job } }).pipe(aboutJob(job)),
        jobSpec: (job: JobId) => api.jobSpec({ params: { job } }).pipe(aboutJob(job)),
        retry: (job: JobId) => api.retry({ params: { job } }).pipe(aboutJob(job)),
        endPauses: Effect.mapError(api.endPauses(), refused),
        forget: (block: BlockNumber) => Effect.mapError(api.forget({ params: { block } }), refused),
        proofFile: (id: ProofId) =>
          api.proofFile({ params: { id } }).pipe(
            Effect.map(Option.some),
            Effect.catchTag("Unknown", () => Effect.succeedNone),
            Effect.mapError(unanswered)
          ),
        state: Effect.timeoutOrElse(Effect.catch(api.state(), explained), {
          duration: 1_000 * stateSeconds,
          orElse: () =>
            new NodeSilent({ url: origin, reason: `it has not answered for ${stateSeconds} seconds`, hangs: true })
        }),
        /** What the node knows about the update that proved a block. */
        updateOf: (block: BlockNumber) => Effect.mapError(api.update({ params: { block } }), unanswered),
        /** The node's state, then after every change. Ends when the connection does, and fails if it goes silent. */
        states: Stream.unwrap(api.events({ headers: {} })).pipe(
          Stream.catch((error) => Stream.fromEffect(explained(error))),
          Stream.scan(
            (): NodeState | undefined => undefined,
            (state, { data, event }) => afterChange(state, { data, event } as StateChange)
          ),
          Stream.filter((state) => state !== undefined)
        )
      }
    }
  ).pipe(Effect.provide(PasswordClient.layerUnlessSilent))
