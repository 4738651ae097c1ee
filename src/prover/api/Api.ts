/**
 * The node's HTTP API, version 1. The OpenAPI document is made from these definitions.
 */
import { Schema } from "effect"
import {
  HttpApi,
  HttpApiEndpoint,
  HttpApiGroup,
  HttpApiMiddleware,
  HttpApiSchema,
  HttpApiSecurity,
  OpenApi
} from "effect/http-api"
import packageJson from "../../../package.json" with { type: "json" }
import { BlockNumber, ProverPrice } from "../../domain/Amount.ts"
import { ProofId } from "../../domain/Hash.ts"
import { Job, JobId, JobSpec, JobState } from "../jobs/Jobs.ts"
import { Forgotten, JobDetails } from "../jobs/JobsDesk.ts"
import { SettledRange } from "../roles/watcher/L1View.ts"
import { Earning } from "../store/Store.ts"
import { NodeState, StateChange } from "./NodeState.ts"

/** What every refusal says: what is wrong, and what the caller can do. */
const refusal = { message: Schema.String, cure: Schema.String }

/** The request cannot be understood. */
export class RequestInvalid
  extends Schema.TaggedError<RequestInvalid>()("RequestInvalid", refusal, { httpApiStatus: 400 })
{}

/** An action lacks the right token. */
export class TokenMissing extends Schema.TaggedError<TokenMissing>()("TokenMissing", refusal, { httpApiStatus: 401 }) {}

/** The node does not know the block, job or role. */
export class Unknown extends Schema.TaggedError<Unknown>()("Unknown", refusal, { httpApiStatus: 404 }) {}

/** The node cannot answer yet. */
export class NotReady extends Schema.TaggedError<NotReady>()("NotReady", refusal, { httpApiStatus: 503 }) {}

/** Explains requests that do not fit the schema. */
export class Explained
  extends HttpApiMiddleware.Service<Explained>()("lignum/api/Explained", { error: RequestInvalid })
{}

/** Demands the token of `api.tokenFile`. */
export class Authorised extends HttpApiMiddleware.Service<Authorised>()("lignum/api/Authorised", {
  security: { token: HttpApiSecurity.bearer },
  error: TokenMissing
}) {}

/** An event of the stream. A client that connects again sends the last id in the header `Last-Event-ID`. */
const StreamedChange = Schema.Union(
  StateChange.members.map(({ fields: { data, event } }) =>
    Schema.Struct({
      id: Schema.String,
      event,
      data: Schema.fromJsonString(Schema.toCodecJson(data as Schema.Codec<unknown>))
    })
  )
)

/** The maximum number of entries of a list in one answer. */
export const mostListed = 1_000

const most = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: mostListed }))

/** What is known about the update that proved a block. */
export const UpdateStory = Schema.Struct({
  /** The update on L1, if it is among the newest. */
  update: Schema.NullOr(SettledRange),
  /** When its steps happened and what it earned, if this node sent it and its reward is final. */
  own: Schema.NullOr(Earning)
})

const reading = HttpApiGroup.make("reading", { topLevel: true })
  .add(
    HttpApiEndpoint.get("state", "/state", { success: NodeState, error: NotReady })
      .annotate(OpenApi.Description, "The state of the node, as one document."),
    HttpApiEndpoint.get("events", "/events", {
      headers: { "last-event-id": Schema.optional(Schema.String) },
      success: HttpApiSchema.StreamSse({ events: StreamedChange }),
      error: NotReady
    }).annotate(
      OpenApi.Description,
      "The changes of the state. The stream starts with the event `state`, unless `Last-Event-ID` names an event that the node still knows."
    ),
    HttpApiEndpoint.get("update", "/updates/:block", {
      params: { block: BlockNumber },
      success: UpdateStory,
      error: [Unknown, NotReady]
    })
      .annotate(OpenApi.Description, "The update that proved a block, with the times of its steps."),
    HttpApiEndpoint.get("rewards", "/rewards", {
      query: { most: Schema.optional(most), belowNonce: Schema.optional(Schema.Int) },
      success: Schema.Array(Earning)
    }).annotate(
      OpenApi.Description,
      "What the node's transactions earned, newest first. The next page begins below the last nonce."
    ),
    HttpApiEndpoint.get("jobs", "/jobs", {
      query: { state: Schema.optional(JobState), most: Schema.optional(most) },
      success: Schema.Array(Job),
      error: NotReady
    }).annotate(OpenApi.Description, "The jobs of the operator's hosts, newest first."),
    HttpApiEndpoint.get("job", "/jobs/:job", {
      params: { job: JobId },
      success: JobDetails,
      error: [Unknown, NotReady]
    })
      .annotate(OpenApi.Description, "One job, with the sizes of its input and output.")
  )
  .annotate(OpenApi.Description, "Reading needs no token.")

const acting = HttpApiGroup.make("acting", { topLevel: true })
  .add(
    HttpApiEndpoint.post("reprice", "/price", {
      payload: Schema.Struct({ price: ProverPrice }),
      success: HttpApiSchema.NoContent
    })
      .annotate(OpenApi.Description, "Sets the reservation price until the node is restarted, in wei per prover gas."),
    HttpApiEndpoint.post("retry", "/jobs/:job/retry", {
      params: { job: JobId },
      success: HttpApiSchema.NoContent,
      error: Unknown
    })
      .annotate(OpenApi.Description, "Queues a quarantined or cancelled job again, and ends all protective pauses."),
    HttpApiEndpoint.post("endPauses", "/resume", { success: HttpApiSchema.NoContent })
      .annotate(OpenApi.Description, "Ends all protective pauses, such as the one after lost orders."),
    HttpApiEndpoint.post("forget", "/blocks/:block/forget", { params: { block: BlockNumber }, success: Forgotten })
      .annotate(OpenApi.Description, "Deletes the jobs and proofs that contain a block, so that it is proven again."),
    HttpApiEndpoint.get("jobSpec", "/jobs/:job/spec", {
      params: { job: JobId },
      success: JobSpec,
      error: [Unknown, NotReady]
    })
      .annotate(
        OpenApi.Description,
        "A job with its input, which has the block's witness. `lignum jobs replay` runs it again."
      ),
    HttpApiEndpoint.get("proofFile", "/proof-files/:id", {
      params: { id: ProofId },
      success: Schema.Uint8Array,
      error: Unknown
    })
      .annotate(OpenApi.Description, "The file of a large proof that a job's input names."),
    HttpApiEndpoint.post("restart", "/roles/:role/restart", {
      params: { role: Schema.String },
      success: HttpApiSchema.Accepted,
      error: [Unknown, NotReady]
    })
      .annotate(OpenApi.Description, "Restarts a role or worker of the node."),
    HttpApiEndpoint.post("claim", "/claim", { success: HttpApiSchema.Accepted })
      .annotate(
        OpenApi.Description,
        "Claims the node's credit on L1, however small it is. The section `earnings` of the state says what becomes of it."
      )
  )
  .middleware(Authorised)
  .annotate(
    OpenApi.Description,
    "Actions and the inputs of jobs need the header `Authorization: Bearer TOKEN` with the token of `api.tokenFile`."
  )

export const Api = HttpApi.make("lignum")
  .add(reading, acting)
  .middleware(Explained)
  .prefix("/api/v1")
  .annotateMerge(
    OpenApi.annotations({
      title: "lignum node",
      version: packageJson.version,
      description: "Watch and operate a running prover node."
    })
  )
